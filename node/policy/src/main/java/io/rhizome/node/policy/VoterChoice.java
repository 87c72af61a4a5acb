// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import io.rhizome.gossip.NodeId;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Chooses the next voter to add or remove.
 *
 * <p>Goals, in this order: reach the desired number of voters, keep votes on nodes with good links,
 * spread them over sites, and prefer stable nodes.
 *
 * <p>Constraints: change one voter at a time. Grow only if an odd number can be reached, because
 * two voters are less available than one.
 *
 * <p>Algorithm: sets of voters are compared by their handicaps, then by how many share a site. Each
 * choice gives the best set that one change can reach. A vote moves in two changes: {@link #better}
 * adds a voter, and {@link #surplus} removes one.
 *
 * <p>Example: voter a is at site x; b at x and c at y are stable. Node c is invited first, then b.
 * If d appears at site z, it is invited, and then a or b is removed.
 */
public final class VoterChoice {
  private static final Comparator<List<Candidate>> BEST_SET_FIRST =
      Comparator.<List<Candidate>>comparingLong(set -> count(set, Handicap.METERED))
          .thenComparingLong(set -> count(set, Handicap.DIALS_OUT_ONLY))
          .thenComparingLong(VoterChoice::crowding);

  private static final Comparator<Candidate> MOST_STABLE_FIRST =
      Comparator.comparingLong(Candidate::usableNanos).reversed().thenComparing(Candidate::id);

  private VoterChoice() {}

  /** A reason to give a node a vote only if no other can take it. */
  public enum Handicap {
    NONE,
    /** Other sites reach it only through relays, or not at all. */
    DIALS_OUT_ONLY,
    /** Its vote would cross a priced, capped or thin link. */
    METERED
  }

  /**
   * A possible voter.
   *
   * @param site its enrolled site; empty if unknown
   * @param usableNanos how long the caller has seen it usable
   */
  public record Candidate(NodeId id, String site, long usableNanos, Handicap handicap) {}

  /**
   * Returns the next node to invite while voters are missing.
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
    List<Candidate> voting = nodes.stream().filter(node -> voters.contains(node.id())).toList();
    return able.stream()
        .min(
            Comparator.comparing((Candidate node) -> with(voting, node), BEST_SET_FIRST)
                .thenComparing(MOST_STABLE_FIRST))
        .map(Candidate::id);
  }

  /** Returns the one of {@code others} that improves the voters most if it replaces one of them. */
  public static Optional<NodeId> better(List<Candidate> voters, Collection<Candidate> others) {
    return others.stream()
        .filter(node -> BEST_SET_FIRST.compare(replacing(voters, node), voters) < 0)
        .min(
            Comparator.comparing((Candidate node) -> replacing(voters, node), BEST_SET_FIRST)
                .thenComparing(MOST_STABLE_FIRST))
        .map(Candidate::id);
  }

  /** Returns the voter that is missed least. Among equals, the leader stays. */
  public static NodeId surplus(List<Candidate> voters, NodeId leader) {
    return voters.stream()
        .min(
            Comparator.comparing((Candidate node) -> without(voters, node), BEST_SET_FIRST)
                .thenComparing(node -> node.id().equals(leader))
                .thenComparing(MOST_STABLE_FIRST.reversed()))
        .orElseThrow()
        .id();
  }

  private static List<Candidate> replacing(List<Candidate> voters, Candidate added) {
    return voters.stream()
        .map(removed -> with(without(voters, removed), added))
        .min(BEST_SET_FIRST)
        .orElse(voters);
  }

  private static List<Candidate> with(List<Candidate> set, Candidate node) {
    return Stream.concat(set.stream(), Stream.of(node)).toList();
  }

  private static List<Candidate> without(List<Candidate> set, Candidate node) {
    return set.stream().filter(other -> !other.equals(node)).toList();
  }

  private static long count(List<Candidate> set, Handicap handicap) {
    return set.stream().filter(node -> node.handicap() == handicap).count();
  }

  /** Sums the squares of the votes at each site: 3 for three sites, 5 for two, 9 for one. */
  private static long crowding(List<Candidate> set) {
    return set.stream()
        .collect(Collectors.groupingBy(Candidate::site, Collectors.counting()))
        .values()
        .stream()
        .mapToLong(votes -> votes * votes)
        .sum();
  }
}
