// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.fleet;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.ObjectSpec;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.node.policy.resources.Shape;
import java.util.Map;
import java.util.stream.Stream;

/** Finds the reasons why the {@code event} of an {@code Alert} can never happen. */
final class EventWarnings {
  private EventWarnings() {}

  static Stream<String> of(JsonNode event, Fleet fleet) {
    String name = event.path("pipeline").asText();
    Map<String, JsonNode> pipelines = fleet.specs(Kind.PIPELINE);
    JsonNode pipeline = pipelines.get(name);
    if (pipeline == null || !pipeline.has("source")) {
      return Fleet.unknown(
          "spec.event: no source is read by a pipeline",
          name,
          pipelines.entrySet().stream()
              .filter(other -> other.getValue().has("source"))
              .map(Map.Entry::getKey));
    }
    ObjectSpec objects = PipelineSpec.read(name, pipeline).objects();
    boolean found = event.path("type").asText().equals("found");
    if (objects == null) {
      return Stream.of("type", "zone", "line", "direction").anyMatch(event::has) && !found
          ? Stream.of(
              "spec.event: pipeline '%s' has no spec.objects; select `type: found`".formatted(name))
          : Stream.empty();
    }
    if (found) {
      return Stream.of(
          "spec.event: pipeline '%s' has spec.objects; select entered, left or crossed"
              .formatted(name));
    }
    Shape line = objects.lines().get(event.path("line").asText());
    return Stream.of(
            unknown(event, "zone", objects.zones().keySet().stream()),
            unknown(event, "line", objects.lines().keySet().stream()),
            line == null
                ? Stream.<String>empty()
                : unknown(event, "direction", line.directions().stream()))
        .flatMap(warnings -> warnings);
  }

  private static Stream<String> unknown(JsonNode event, String field, Stream<String> known) {
    return event.has(field)
        ? Fleet.unknown("spec.event: there is no " + field, event.path(field).asText(), known)
        : Stream.empty();
  }
}
