// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.scheduler.placement.PlacementRule;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The versions of each model that {@code Model} documents send requests to. Immutable. */
final class PlacedVersions {
  private final Map<String, Alias> byName = new HashMap<>();
  private final Map<String, List<Alias>> byModel = new HashMap<>();

  private record Alias(String name, String model, List<List<Long>> groups) {}

  PlacedVersions(PolicySnapshot policy) {
    for (Resource resource : policy.list(Kind.MODEL.text()).values()) {
      JsonNode spec = PlacementDocuments.json(resource.body());
      Alias alias =
          new Alias(
              resource.key().name(),
              spec.path("model").asText(resource.key().name()),
              groups(spec));
      byName.put(resource.key().name(), alias);
      byModel.computeIfAbsent(alias.model(), model -> new ArrayList<>()).add(alias);
    }
  }

  private static List<List<Long>> groups(JsonNode spec) {
    List<List<Long>> withTraffic = new ArrayList<>();
    for (JsonNode share : spec.path("traffic")) {
      if (share.path("percent").asInt() > 0) {
        withTraffic.add(List.of(share.path("version").asLong()));
      }
    }
    List<Long> listed = new ArrayList<>();
    spec.path("versions").forEach(version -> listed.add(version.asLong()));
    return withTraffic.isEmpty() ? List.of(listed) : withTraffic;
  }

  /** The names of the {@code Model} documents that stand for a model. */
  List<String> aliasesOf(String model) {
    return byModel.getOrDefault(model, List.of()).stream().map(Alias::name).toList();
  }

  /** The model that a name stands for. */
  String modelOf(String name) {
    Alias alias = byName.get(name);
    return alias == null ? name : alias.model();
  }

  /**
   * The versions to place. Those of all aliases are included, so that no alias loses its last copy.
   *
   * @param names the names by which Placement documents refer to the model
   */
  PlacementRule.Versions of(String model, List<String> names) {
    List<List<Long>> groups = new ArrayList<>();
    byModel.getOrDefault(model, List.of()).forEach(alias -> groups.addAll(alias.groups()));
    if (groups.isEmpty() || (names.contains(model) && !byName.containsKey(model))) {
      groups.add(List.of());
    }
    return new PlacementRule.Versions(groups, null);
  }
}
