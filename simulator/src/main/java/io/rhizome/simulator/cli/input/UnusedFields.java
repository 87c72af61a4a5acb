// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.simulator.data.RecordedRequest;
import io.rhizome.simulator.mesh.MeshWorld;
import io.rhizome.simulator.scenario.ModelSetup;
import io.rhizome.text.YamlDocument;
import java.util.List;

/** Refuses a field of a mesh scenario that would have no effect beside the others. */
final class UnusedFields {
  private final YamlDocument yaml;

  private UnusedFields(YamlDocument yaml) {
    this.yaml = yaml;
  }

  /** Throws {@link InputException} with the line of the first such field. */
  static void check(YamlDocument yaml, MeshWorld world) {
    UnusedFields fields = new UnusedFields(yaml);
    fields.checkLatencies(world);
    fields.checkWorkload(world);
    List<ModelSetup> models = world.scenario().models();
    for (int i = 0; i < models.size(); i++) {
      for (String field : List.of("service", "request", "answer")) {
        fields.refuseIf(
            models.get(i).engine() != null,
            "/models/" + i + "/" + field,
            "the times and sizes of an engine follow from tokens");
      }
    }
  }

  private void checkLatencies(MeshWorld world) {
    boolean hasFile = !world.inputs().matrices().isEmpty();
    refuseIf(!hasFile, "/latencies/unit", "there is no file");
    refuseIf(hasFile, "/latencies/rtt", "the file gives all round trips");
    refuseIf(
        world.layout().sites().stream().allMatch(site -> site.setup().position() != null),
        "/latencies/rtt",
        "the positions of the sites give all round trips");
  }

  private void checkWorkload(MeshWorld world) {
    List<RecordedRequest> trace = world.inputs().trace();
    refuseIf(trace.isEmpty(), "/workload/unit", "there is no trace");
    refuseIf(trace.isEmpty(), "/workload/speed", "there is no trace");
    refuseIf(!world.hasEngine(), "/workload/chats", "no model has an engine");
    for (String field : List.of("turns", "pause")) {
      refuseIf(!trace.isEmpty(), "/workload/chats/" + field, "the trace gives all requests");
    }
    refuseIf(
        !trace.isEmpty() && trace.stream().noneMatch(request -> request.model().isEmpty()),
        "/workload/zipf",
        "the trace names the model of each request");
  }

  private void refuseIf(boolean unused, String pointer, String reason) {
    JsonNode value = yaml.root().at(pointer);
    if (unused && !value.isMissingNode() && !value.isNull()) {
      throw yaml.refuse(
          pointer,
          "%s: has no effect, because %s; remove it"
              .formatted(YamlDocument.dotted(pointer), reason));
    }
  }
}
