// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.quorum;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.identity.EnrolledMembers;
import io.rhizome.node.policy.VoterChoice;
import io.rhizome.node.policy.VoterChoice.Candidate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Plans one change of the voter set at a time, based on how long the leader has seen each node
 * usable or unreachable. A voter that stays unreachable is removed if a replacement exists. Not
 * thread-safe, except for {@link #isGone} and {@link #mayJoin}.
 */
final class VoterPlanner {
  private static final long STABLE_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long CHANGE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final EnrolledMembers enrolled;
  private final long goneNanos;
  private final LongSupplier nanoTime;
  private final SortedMap<NodeId, Long> usableSince = new TreeMap<>();
  private final SortedMap<NodeId, Long> goneSince = new ConcurrentSkipListMap<>();
  private volatile @Nullable NodeId invited;
  private long changedAtNanos;
  private long invitedAtNanos;

  /** A change of the voter set. */
  sealed interface Step {
    /** Invite the node to become a voter. */
    record Invite(NodeId node) implements Step {}

    /** Remove the node from the voters. */
    record Remove(NodeId node) implements Step {}
  }

  /**
   * Creates a planner.
   *
   * @param goneNanos how long a voter must be unreachable before it is replaced
   */
  VoterPlanner(EnrolledMembers enrolled, long goneNanos, LongSupplier nanoTime) {
    this.enrolled = enrolled;
    this.goneNanos = goneNanos;
    this.nanoTime = nanoTime;
    this.changedAtNanos = nanoTime.getAsLong() - CHANGE_INTERVAL_NANOS;
  }

  /** Notes which nodes are usable now, and which vote. */
  void observe(Set<NodeId> usable, Collection<NodeId> voters) {
    since(usableSince, usable);
    SortedSet<NodeId> missing = new TreeSet<>(voters);
    missing.removeAll(usable);
    since(goneSince, missing);
  }

  private void since(SortedMap<NodeId, Long> since, Set<NodeId> these) {
    long now = nanoTime.getAsLong();
    since.keySet().retainAll(these);
    these.forEach(id -> since.putIfAbsent(id, now));
  }

  /**
   * Returns whether a voter was revoked, or has been unreachable from here long enough to replace.
   */
  boolean isGone(NodeId id) {
    if (!enrolled.isNode(id)) {
      return true;
    }
    Long since = goneSince.get(id);
    return since != null && nanoTime.getAsLong() - since >= goneNanos;
  }

  /** Returns whether an admitted node was invited or is already a voter. */
  boolean mayJoin(NodeId node, Collection<NodeId> voters) {
    return enrolled.isNode(node) && (Objects.equals(invited, node) || voters.contains(node));
  }

  /**
   * Returns the next change, if one is due.
   *
   * @param wanted the desired number of voters: 1, 3 or 5
   */
  Optional<Step> nextStep(Collection<NodeId> voters, int wanted) {
    long now = nanoTime.getAsLong();
    // An even voter count adds risk and no fault tolerance, so it is left without delay.
    if (voters.size() % 2 != 0 && now - changedAtNanos < CHANGE_INTERVAL_NANOS) {
      return Optional.empty();
    }
    List<Candidate> nodes = new ArrayList<>();
    usableSince.forEach(
        (id, since) ->
            nodes.add(
                new Candidate(id, enrolled.labels(id).getOrDefault("site", ""), now - since)));
    SortedSet<NodeId> staying = new TreeSet<>(voters);
    staying.removeIf(this::isGone);
    Optional<NodeId> next = VoterChoice.next(staying, nodes, wanted, STABLE_NANOS);
    boolean invitedRecently =
        next.isPresent()
            && Objects.equals(invited, next.get())
            && now - invitedAtNanos < CHANGE_INTERVAL_NANOS;
    if (next.isEmpty() || invitedRecently) {
      return Optional.empty();
    }
    changedAtNanos = now;
    SortedSet<NodeId> leaving = new TreeSet<>(voters);
    leaving.removeAll(staying);
    if (!leaving.isEmpty()) {
      return Optional.of(new Step.Remove(leaving.first()));
    }
    invited = next.get();
    invitedAtNanos = now;
    return Optional.of(new Step.Invite(next.get()));
  }
}
