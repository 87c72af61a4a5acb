// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Holders;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The versions of a model that operators serve, for a rule that only protects. Such a rule never
 * serves a version that is merely stored, and its own copies do not decide which version is
 * current.
 *
 * <p><b>Example.</b> Version 1 was pushed to one node, and demand added two copies. Version 2 is
 * pushed to one node. It is current, because each version has one pinned copy. It would not be if
 * an operator had loaded version 1 on all three nodes.
 */
final class ServedVersions {
  /** The newest versions whose files stay on two nodes. */
  private static final int KEPT_VERSIONS = 2;

  private final SortedMap<Long, VersionLedger> versions;
  private final Holders byOperators;

  ServedVersions(SortedMap<Long, VersionLedger> versions) {
    this.versions = versions;
    SortedMap<Long, List<NodeId>> counted = new TreeMap<>();
    versions.forEach((number, version) -> {
      // A standby that is being loaded reports LOADING, and its version is still in use.
      List<NodeLedger> active = version.holders(state -> state.isServed() || state.takesMemory());
      List<NodeLedger> pinned = version.holders(state -> state == Replica.State.READY);
      pinned.removeIf(version::isMovable);
      if (!active.isEmpty()) {
        Stream<NodeLedger> nodes = pinned.isEmpty() ? active.stream().limit(1) : pinned.stream();
        counted.put(number, nodes.map(node -> node.node.id()).sorted().toList());
      }
    });
    byOperators = new Holders(counted);
  }

  /** The current version among some; empty if none of them is in use. */
  Optional<Long> current(Collection<Long> among) {
    Set<Long> active = new TreeSet<>(among);
    active.retainAll(byOperators.serving().keySet());
    return byOperators.available(active).stream().findFirst();
  }

  /**
   * Returns the current version of each group, and the older ones that clients ask for by number.
   * Each is mapped to the nodes on which placement has loaded an older version of its group.
   */
  SortedMap<Long, List<NodeLedger>> wanted(List<List<Long>> groups) {
    SortedMap<Long, List<NodeLedger>> wanted = new TreeMap<>();
    for (List<Long> listed : groups) {
      Collection<Long> group = listed.isEmpty() ? versions.keySet() : listed;
      current(group).filter(this::isServed).ifPresent(current -> add(wanted, current, group));
    }
    return wanted;
  }

  private void add(SortedMap<Long, List<NodeLedger>> wanted, long current, Collection<Long> group) {
    List<NodeLedger> replaced = wanted.computeIfAbsent(current, first -> new ArrayList<>());
    for (VersionLedger older : versions.headMap(current).values()) {
      long number = older.key.version();
      if (group.contains(number)) {
        older.holders(state -> state == Replica.State.READY).stream()
            .filter(older::isMovable)
            .forEach(replaced::add);
      }
      if (!older.demand.isEmpty() && isServed(number)) {
        wanted.putIfAbsent(number, new ArrayList<>());
      }
    }
  }

  /** The newest versions that need no standby, apart from those that an operator has taken back. */
  List<VersionLedger> keptAsFiles(SortedSet<Long> wanted) {
    return versions.values().stream()
        .filter(version -> isHeld(version, Replica.State::hasFiles))
        .sorted(Comparator.comparing((VersionLedger version) -> version.key).reversed())
        .limit(KEPT_VERSIONS)
        .filter(version -> !wanted.contains(version.key.version()))
        .filter(version -> version.key.version() < wanted.last() || isServed(version.key.version()))
        .toList();
  }

  private boolean isServed(long number) {
    VersionLedger version = versions.get(number);
    return version != null && isHeld(version, Replica.State::isServed);
  }

  /** Ignores nodes that do not report: an unload there could not withdraw the further copies. */
  private static boolean isHeld(VersionLedger version, Predicate<Replica.State> state) {
    return version.holders(state).stream().anyMatch(node -> node.node.reporting());
  }
}
