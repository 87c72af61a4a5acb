// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.invariants;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Holds the policy that nodes show against the writes that the mesh has acknowledged, and against
 * what other nodes have shown. No fault excuses a violation of these invariants. Not thread-safe.
 *
 * @param <D> the documents of one version, with a meaningful {@code equals}
 */
public final class PolicyHistory<D> {
  private final Violations violations;
  private final List<Write<D>> writes = new ArrayList<>();
  private final Map<Long, D> documentsOfVersion = new TreeMap<>();
  private final Map<String, String> leaderOfTerm = new TreeMap<>();

  private record Write<D>(String what, long version, Predicate<D> isIn) {}

  public PolicyHistory(Violations violations) {
    this.violations = violations;
  }

  /** Records a write that its version and all later ones must show. */
  public void onAcknowledged(String what, long version, Predicate<D> isIn) {
    writes.add(new Write<>(what, version, isIn));
  }

  /** Checks the documents that a node shows. */
  public void onShown(String node, long version, D documents) {
    D known = documentsOfVersion.putIfAbsent(version, documents);
    if (known != null && !known.equals(documents)) {
      violations.add(
          Invariant.SAME_VERSION,
          "%s has %s in version %d, not %s".formatted(node, documents, version, known));
    }
    List<String> lost =
        writes.stream()
            .filter(write -> write.version() <= version && !write.isIn().test(documents))
            .map(Write::what)
            .toList();
    if (!lost.isEmpty()) {
      violations.add(Invariant.DURABLE_WRITE, node + " lacks " + lost + " in version " + version);
    }
  }

  /**
   * Checks the leader that a node names.
   *
   * @param term the epoch and the term, since terms begin anew with each recovery
   */
  public void onLeader(String term, String leader) {
    String known = leaderOfTerm.putIfAbsent(term, leader);
    if (known != null && !known.equals(leader)) {
      violations.add(Invariant.ONE_LEADER, known + " and " + leader + " led term " + term);
    }
  }
}
