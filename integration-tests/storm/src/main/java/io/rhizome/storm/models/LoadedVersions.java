// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.models;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import java.util.ArrayList;
import java.util.List;

/** Reads which versions of a model are loaded where. */
public final class LoadedVersions {
  private LoadedVersions() {}

  /** A loaded version on the node of that name. */
  public record Copy(String node, int version) {}

  /** Returns the copies on living nodes, as one node sees them; none if it does not answer. */
  public static List<Copy> seenBy(Stage stage, MeshNode node, String model) {
    List<Copy> copies = new ArrayList<>();
    stage
        .mesh()
        .admin(node, "mesh")
        .ifPresent(mesh -> mesh.path("nodes").forEach(member -> add(member, model, copies)));
    return copies;
  }

  private static void add(JsonNode member, String model, List<Copy> copies) {
    for (JsonNode held : member.at("/info/models")) {
      if (member.at("/info/status").asText().equalsIgnoreCase("alive")
          && held.path("name").asText().equals(model)
          && held.path("state").asText().equalsIgnoreCase("ready")) {
        copies.add(new Copy(member.path("name").asText(), held.path("version").asInt()));
      }
    }
  }
}
