// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.fleet;

import io.rhizome.gossip.Residency;
import io.rhizome.text.Suggestions;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** The copies of all models on a mesh's nodes, by the name of the model. Immutable. */
final class FleetModels {
  private final SortedMap<String, List<Copy>> copies = new TreeMap<>();

  record Copy(FleetNode node, Residency held) {
    boolean isServed() {
      return held.state().isServed();
    }
  }

  FleetModels(List<FleetNode> nodes) {
    for (FleetNode node : nodes) {
      for (Residency held : node.models()) {
        copies.computeIfAbsent(held.model(), any -> new ArrayList<>()).add(new Copy(node, held));
      }
    }
  }

  Set<String> names() {
    return copies.keySet();
  }

  List<Copy> copiesOf(String model) {
    return copies.getOrDefault(model, List.of());
  }

  NavigableSet<Long> versionsOf(String model) {
    return copiesOf(model).stream()
        .map(copy -> copy.held().version())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Says why a version cannot answer requests, and names the remedy. */
  Optional<String> lack(String model, long version, boolean mustBeLoaded) {
    List<Copy> all =
        copiesOf(model).stream().filter(copy -> copy.held().version() == version).toList();
    if (all.isEmpty()) {
      String hint =
          names().contains(model)
              ? ""
              : Suggestions.of(model, names()).map(" (did you mean '%s'?)"::formatted).orElse("");
      return Optional.of(
          "no node has version %d of '%s'%s; push it with: `rhizome model push`"
              .formatted(version, model, hint));
    }
    if (all.stream().noneMatch(copy -> copy.node().present())) {
      return Optional.of(
          "version %d of '%s' is only on nodes that are away, such as %s"
              .formatted(version, model, all.get(0).node().name()));
    }
    return mustBeLoaded && all.stream().noneMatch(copy -> copy.node().present() && copy.isServed())
        ? Optional.of(
            "no node has version %d of '%s' loaded; load it with: `rhizome model load %s --version %d`"
                .formatted(version, model, model, version))
        : Optional.empty();
  }
}
