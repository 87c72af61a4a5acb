// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.fleet;

import io.rhizome.node.policy.resources.LabelExpression;
import io.rhizome.node.policy.resources.PlacementSpec;
import io.rhizome.scheduler.RouteRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Finds the selectors of a {@code Placement} that match nothing, and minimums that cannot be met.
 */
final class PlacementWarnings {
  private PlacementWarnings() {}

  static List<String> of(PlacementSpec spec, Fleet fleet) {
    List<String> warnings = new ArrayList<>();
    fleet.unknownOwnModel("spec.model", spec.model()).forEach(warnings::add);
    List<FleetNode> selected = fleet.nodes;
    if (!spec.nodes().isEmpty()) {
      LabelExpression selector = LabelExpression.parse(spec.nodes());
      selector
          .namedValues()
          .forEach((label, values) ->
              values.forEach(value -> unknownLabel(label, value, fleet).forEach(warnings::add)));
      selected = selected.stream().filter(node -> selector.matches(fleet.labels(node))).toList();
    }
    RouteRules rules = fleet.rulesFor(List.of(spec.model(), fleet.modelOf(spec.model())));
    List<FleetNode> allowed =
        selected.stream().filter(node -> rules.checkRun(fleet.place(node)) == null).toList();
    if (selected.isEmpty()) {
      warnings.add("spec.nodes selects no node, so copies have nowhere to go");
    } else if (allowed.isEmpty()) {
      FleetNode first = selected.get(0);
      warnings.add(
          "Routes forbid a copy on every selected node, so copies have nowhere to go; on %s, %s"
              .formatted(first.name(), rules.checkRun(fleet.place(first))));
    } else {
      if (spec.perSite()) {
        smallSites(allowed, spec.min()).ifPresent(warnings::add);
      } else if (allowed.size() < spec.min()) {
        warnings.add(shortage("spec.replicas.min", spec.min(), allowed.size()));
      }
      for (int i = 0; i < spec.overrides().size(); i++) {
        PlacementSpec.Scope scope = spec.overrides().get(i);
        long covered = allowed.stream().map(fleet::labels).filter(scope::covers).count();
        if (covered == 0) {
          warnings.add(
              "spec.overrides[%d]: no node that may hold a copy has its tier and region"
                  .formatted(i));
        } else if (covered < scope.min()) {
          warnings.add(shortage("minReplicas of spec.overrides[" + i + "]", scope.min(), covered));
        }
      }
    }
    return warnings;
  }

  private static Optional<String> smallSites(List<FleetNode> allowed, int min) {
    Map<String, Integer> nodesAt = new TreeMap<>();
    allowed.forEach(node -> nodesAt.merge(node.site(), 1, Integer::sum));
    nodesAt.values().removeIf(nodes -> nodes >= min);
    return nodesAt.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "spec.replicas.min is %d at each site, but fewer nodes may hold a copy at %s"
                .formatted(min, Fleet.some(List.copyOf(nodesAt.keySet()))));
  }

  private static Stream<String> unknownLabel(String label, String value, Fleet fleet) {
    return Fleet.unknown(
        "spec.nodes: no node has the " + label,
        value,
        fleet.nodes.stream().map(node -> fleet.labels(node).getOrDefault(label, "")));
  }

  private static String shortage(String field, int min, long nodes) {
    return "%s is %d, but only %d of the nodes may hold a copy".formatted(field, min, nodes);
  }
}
