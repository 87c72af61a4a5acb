// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.models;

import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import java.io.IOException;

/** The residency zone of the sites b and c, which binds all models whose names begin with "eu-". */
public final class Zone {
  public static final String PREFIX = "eu-";

  private static final String DOCUMENTS =
      """
      {kind: Site, name: a, spec: {tier: edge, region: a, residencyZone: us}}
      ---
      {kind: Site, name: b, spec: {tier: edge, region: b, residencyZone: eu}}
      ---
      {kind: Site, name: c, spec: {tier: edge, region: c, residencyZone: eu}}
      ---
      {kind: Route, name: residency, spec: {models: "eu-*", residencyZones: [eu]}}
      """;

  private Zone() {}

  /** Applies the Sites and the Route. Doing so again changes nothing. */
  public static void apply(Stage stage) throws IOException {
    stage.mesh().apply(PlainModel.holders(stage).get(0), DOCUMENTS).orThrow();
  }

  /** Whether a node may see a model's requests and files. */
  public static boolean allows(String model, MeshNode node) {
    return !model.startsWith(PREFIX) || node.site().equals("b") || node.site().equals("c");
  }

  /** Reports each node that has a model's file, or a part of it, although it must not. */
  public static void checkDisks(Stage stage, LinearModel model) {
    for (MeshNode node : stage.mesh().nodes()) {
      if (!allows(model.name(), node) && model.hasArrivedAt(node)) {
        stage.world().violation("a model's files stay in their zone", node + " has " + model);
      }
    }
  }
}
