// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.fleet;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.policy.resources.BrokerClient;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.node.policy.resources.SinkTopics;
import io.rhizome.scheduler.RouteRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Finds the sites, tenants and models of a {@code Pipeline} that the mesh lacks, and the steps that
 * would escape its routes.
 */
final class PipelineWarnings {
  private PipelineWarnings() {}

  static List<String> of(PipelineSpec spec, Fleet fleet) {
    List<String> warnings = new ArrayList<>();
    for (String model : spec.models()) {
      JsonNode pipeline = fleet.specs(Kind.PIPELINE).get(fleet.modelOf(model));
      if (spec.source() == null || pipeline == null || pipeline.has("source")) {
        fleet.unknownOwnModel("spec.steps", model).forEach(warnings::add);
      }
    }
    RouteRules wanted = fleet.rulesFor(List.of(spec.name()));
    for (String step : spec.models()) {
      aliasedNames(step, fleet)
          .filter(names -> !fleet.rulesFor(names).confinesLike(wanted))
          .findFirst()
          .ifPresent(names ->
              warnings.add(
                  "a Route restricts it more than its step '%s', so its inputs are refused; add the same Route for '%s'"
                      .formatted(step, names.get(0))));
    }
    if (spec.source() == null) {
      if (fleet.models.names().contains(spec.name())) {
        warnings.add("it hides the model of the same name from clients");
      }
      return warnings;
    }
    if (!spec.tenant().isEmpty()) {
      Fleet.unknown(
              "spec.tenant: there is no tenant",
              spec.tenant(),
              fleet.specs(Kind.TENANT).keySet().stream())
          .forEach(warnings::add);
    }
    for (PipelineSpec.Sink sink : spec.sinks()) {
      if (sink.destination() instanceof PipelineSpec.Hook hook) {
        Fleet.shownToken("spec.sinks", hook.webhook()).forEach(warnings::add);
      } else if (sink.retain() && sink.destination() instanceof PipelineSpec.Topic topic) {
        sharedState(spec, topic, fleet).forEach(warnings::add);
      }
    }
    List<FleetNode> nodes =
        fleet.nodes.stream().filter(node -> node.site().equals(spec.site())).toList();
    if (nodes.isEmpty() && spec.site().isEmpty()) {
      warnings.add("all nodes have a site, so none will run it; set spec.site");
    } else if (nodes.isEmpty()) {
      fleet.unknownSite("spec.site", spec.site()).forEach(warnings::add);
    } else if (nodes.stream().map(fleet::labels).noneMatch(spec::selects)) {
      warnings.add("spec.nodes selects no node of the site, so none will run it");
    }
    if (nodes.stream().map(fleet::labels).filter(spec::selects).count() > 1
        && spec.sinks().stream().anyMatch(PipelineWarnings::hasFixedClientId)) {
      warnings.add(
          "spec.sinks: after a move, two nodes may deliver with one clientId, and end each other's connections; put {node} into it");
    }
    sharedClientIds(spec.name(), fleet).forEach(warnings::add);
    return warnings;
  }

  private static boolean hasFixedClientId(PipelineSpec.Sink sink) {
    return sink.destination() instanceof PipelineSpec.Topic topic
        && topic.broker().client().hasFixedId();
  }

  /** Warns of other pipelines that have one of this pipeline's client ids. */
  private static Stream<String> sharedClientIds(String pipeline, Fleet fleet) {
    Map<String, JsonNode> others = new TreeMap<>(fleet.specs(Kind.PIPELINE));
    JsonNode spec = others.remove(pipeline);
    List<BrokerClient.Use> own = spec == null ? List.of() : BrokerClient.usesIn(spec);
    return others.entrySet().stream()
        .flatMap(other ->
            BrokerClient.usesIn(other.getValue()).stream()
                .filter(use -> own.stream().anyMatch(use::collidesWith))
                .limit(1)
                .map(use ->
                    "pipeline '%s' also has the clientId '%s', so they would end each other's connections and lose messages; give each its own"
                        .formatted(other.getKey(), use.id())));
  }

  /** Warns of other pipelines that would overwrite a sink's availability. */
  private static Stream<String> sharedState(
      PipelineSpec spec, PipelineSpec.Topic own, Fleet fleet) {
    String availability = SinkTopics.of(spec, own).availability();
    return fleet.specs(Kind.PIPELINE).entrySet().stream()
        .filter(other -> !other.getKey().equals(spec.name()))
        .filter(other ->
            other
                .getValue()
                .path("sinks")
                .valueStream()
                .anyMatch(sink ->
                    (sink.path("retain").asBoolean() || sink.path("homeAssistant").asBoolean())
                        && sink.path("mqtt").asText().equals(own.broker().url().toString())
                        && new SinkTopics(
                                other.getKey(),
                                sink.path("topic").asText(),
                                other.getValue().at("/source/topic").asText())
                            .availability()
                            .equals(availability)))
        .map(other ->
            "spec.sinks: pipeline '%s' also retains '%s'; give each a topic of its own"
                .formatted(other.getKey(), availability));
  }

  /** Lists the names of each request of a step that carries another alias than the pipeline. */
  private static Stream<List<String>> aliasedNames(String step, Fleet fleet) {
    String model = fleet.modelOf(step);
    JsonNode called = fleet.specs(Kind.PIPELINE).get(model);
    Stream<List<String>> inner =
        called == null || called.has("source")
            ? Stream.empty()
            : PipelineSpec.read(model, called).models().stream()
                .map(one ->
                    List.of(fleet.modelOf(one).equals(one) ? step : one, fleet.modelOf(one)));
    return model.equals(step) ? inner : Stream.concat(Stream.of(List.of(step, model)), inner);
  }
}
