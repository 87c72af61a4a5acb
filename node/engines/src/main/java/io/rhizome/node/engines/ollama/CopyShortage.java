// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.Rendezvous;
import io.rhizome.scheduler.placement.PlacementRule;
import io.rhizome.scheduler.placement.Quota;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * A minimum of a Placement that the Ollamas do not meet, seen from a node that could add a copy.
 * Every node ranks the candidates alike, so no node has to coordinate them.
 *
 * @param missing the number of copies that are missing
 * @param before the candidates that come before this node
 */
record CopyShortage(int missing, List<NodeId> before) {
  /** A member, with what a Placement selects it by. */
  record Machine(
      NodeId id, Map<String, String> labels, Place place, boolean usable, boolean holds) {
    String site() {
      return labels.getOrDefault("site", "");
    }
  }

  /** Returns the shortages that a copy on {@code self} would lessen without breaking a maximum. */
  static List<CopyShortage> find(
      String model, PlacementRule rule, List<Machine> machines, NodeId self) {
    long key = Rendezvous.key(model);
    List<String> ownSite =
        machines.stream().filter(machine -> machine.id().equals(self)).map(Machine::site).toList();
    List<CopyShortage> shortages = new ArrayList<>();
    for (Quota quota : rule.quotas()) {
      List<Machine> covered =
          machines.stream()
              .filter(machine -> rule.obstacleToCount(machine.labels(), machine.place()) == null)
              .filter(machine -> quota.nodes().test(machine.labels()))
              .filter(machine -> !quota.perSite() || ownSite.contains(machine.site()))
              .filter(machine -> quota.routes().checkRun(machine.place()) == null)
              .toList();
      List<NodeId> candidates =
          covered.stream()
              .filter(machine -> machine.usable() && !machine.holds())
              .map(Machine::id)
              .sorted(Comparator.comparingLong(id -> Rendezvous.rank(id, key)))
              .toList();
      int rank = candidates.indexOf(self);
      int copies = (int) covered.stream().filter(Machine::holds).count();
      if (rank >= 0 && copies >= quota.max()) {
        return List.of();
      }
      if (rank >= 0 && copies < quota.min()) {
        shortages.add(new CopyShortage(quota.min() - copies, candidates.subList(0, rank)));
      }
    }
    return Collections.unmodifiableList(shortages);
  }
}
