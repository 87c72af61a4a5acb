// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import io.rhizome.gossip.NodeId;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;

/**
 * Chooses the next voter.
 *
 * <p>Goals: reach the desired number of voters, spread them over sites, and prefer stable nodes.
 * Constraints: add one at a time, and only if an odd number can be reached, because two voters are
 * less available than one. Algorithm: among the nodes that have been usable long enough, pick by
 * fewest voters at the site, then longest usable, then id. Example: voter a is at site x; b at x
 * and c at y are stable. Node c is invited first, then b.
 */
public final class VoterChoice {
  private VoterChoice() {}

  /**
   * A possible voter.
   *
   * @param site its admitted site; empty if unknown
   * @param usableNanos how long the caller has seen it usable
   */
  public record Candidate(NodeId id, String site, long usableNanos) {}

  /**
   * Returns the next node to invite, if any.
   *
   * @param voters the current voters
   * @param nodes all usable nodes, including voters
   * @param wanted the desired number of voters: 1, 3 or 5
   * @param stableNanos how long a node must have been usable
   */
  public static Optional<NodeId> next(
      SortedSet<NodeId> voters, Collection<Candidate> nodes, int wanted, long stableNanos) {
    List<Candidate> able =
        nodes.stream()
            .filter(node -> !voters.contains(node.id()) && node.usableNanos() >= stableNanos)
            .toList();
    int reachable = Math.min(wanted, voters.size() + able.size());
    int odd = reachable % 2 == 0 ? reachable - 1 : reachable;
    if (voters.size() >= odd) {
      return Optional.empty();
    }
    return able.stream()
        .min(
            Comparator.comparingLong((Candidate node) -> votersAt(node.site(), voters, nodes))
                .thenComparing(Comparator.comparingLong(Candidate::usableNanos).reversed())
                .thenComparing(Candidate::id))
        .map(Candidate::id);
  }

  private static long votersAt(String site, SortedSet<NodeId> voters, Collection<Candidate> nodes) {
    return nodes.stream()
        .filter(node -> voters.contains(node.id()) && node.site().equals(site))
        .count();
  }
}
