// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.NodeRights.Vote;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import io.rhizome.node.policy.VoterChoice;
import io.rhizome.node.policy.VoterChoice.Candidate;
import io.rhizome.node.policy.VoterChoice.Handicap;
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
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Plans one change of the voter set at a time, based on how long the leader has seen each node
 * usable or unreachable. A voter that stays unreachable is removed if a replacement exists. If all
 * voters are well and {@link VoterChoice} knows a better one, a vote moves: the new voter joins
 * first, so that the set is never smaller than before. Not thread-safe, except for {@link
 * #mayRemove} and {@link #mayJoin}.
 */
final class VoterPlanner {
  private static final long STABLE_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long CHANGE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** How long the voters, and the reason for a move, must have lasted before a vote moves. */
  private static final long SETTLED_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** How long a move waits for the invited node, whose own attempt ends after 40 s. */
  private static final long MOVE_LIMIT_NANOS = TimeUnit.SECONDS.toNanos(60);

  private final NodeId self;
  private final EnrolledMembers enrolled;
  private final VoterLinks links;
  private final VoterMoveBackoff damper = new VoterMoveBackoff();
  private final long goneNanos;
  private final LongSupplier nanoTime;
  private final SortedMap<NodeId, Long> usableSince = new TreeMap<>();
  private final SortedMap<NodeId, Long> goneSince = new ConcurrentSkipListMap<>();
  private volatile @Nullable NodeId invited;
  private volatile @Nullable NodeId surplus;
  private Set<NodeId> lastVoters = Set.of();
  private Set<NodeId> leaving = Set.of();
  private Set<NodeId> suspected = Set.of();
  private @Nullable Move move;
  private long changedAtNanos;
  private long invitedAtNanos;

  /** A node that has been the better voter since one time, as last seen at another. */
  private record Move(NodeId to, long sinceNanos, long seenNanos) {}

  /** A change of the voter set. */
  sealed interface Step {
    /** Invite the node to become a voter. */
    record Invite(NodeId node) implements Step {}

    /** Remove a voter that is gone. */
    record Remove(NodeId node) implements Step {}

    /** Remove a voter that is no longer needed. It may be the leader. */
    record Retire(NodeId node) implements Step {}
  }

  /**
   * Creates a planner.
   *
   * @param goneNanos how long a voter must be unreachable before it is replaced
   */
  VoterPlanner(
      NodeId self,
      EnrolledMembers enrolled,
      VoterLinks links,
      long goneNanos,
      LongSupplier nanoTime) {
    this.self = self;
    this.links = links;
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
    // Every node keeps this history, because any voter may become the leader.
    lastVoters.stream()
        .filter(id -> !voters.contains(id))
        .forEach(id -> damper.onSetback(site(id), nanoTime.getAsLong()));
    lastVoters = Set.copyOf(voters);
    if (surplus != null && !voters.contains(surplus)) {
      surplus = null;
    }
  }

  /** Notes the usable nodes that gossip suspects. No removal relies on their votes. */
  void setSuspected(Collection<NodeId> nodes) {
    suspected = Set.copyOf(nodes);
  }

  /** Notes the usable nodes that are being retired. They hand over their votes, and get none. */
  void setLeaving(Collection<NodeId> nodes) {
    leaving = Set.copyOf(nodes);
  }

  private void since(SortedMap<NodeId, Long> since, Set<NodeId> these) {
    long now = nanoTime.getAsLong();
    since.keySet().retainAll(these);
    these.forEach(id -> since.putIfAbsent(id, now));
  }

  /** Returns whether this node has seen a voter gone, or has chosen to retire it. */
  boolean mayRemove(NodeId id) {
    return isGone(id) || Objects.equals(surplus, id);
  }

  /**
   * Returns whether a voter was revoked, has no right to vote, or has been unreachable long enough
   * to replace. A leader without the right hands its vote over instead.
   */
  private boolean isGone(NodeId id) {
    if (!enrolled.isNode(id) || (vote(id) == Vote.NO && !id.equals(self))) {
      return true;
    }
    Long since = goneSince.get(id);
    return since != null && nanoTime.getAsLong() - since >= goneNanos;
  }

  private boolean mayGetVote(NodeId id) {
    return vote(id) == Vote.YES;
  }

  private Vote vote(NodeId id) {
    return enrolled.rights(id).vote();
  }

  /** Returns whether an enrolled node with the right to vote was invited, or is already a voter. */
  boolean mayJoin(NodeId node, Collection<NodeId> voters) {
    return enrolled.isNode(node)
        && (voters.contains(node)
            ? vote(node) != Vote.NO
            : vote(node) == Vote.YES && Objects.equals(invited, node));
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
    if (!voters.contains(self)) {
      // The leader has retired itself, and must learn that this is committed.
      return change(new Step.Retire(self));
    }
    Predicate<NodeId> unfit = unfitToVote();
    List<Candidate> nodes = candidates(voters, wanted, unfit);
    Optional<NodeId> leaver = voters.stream().filter(unfit).sorted().findFirst();
    if (leaver.isPresent()) {
      return handOver(leaver.get(), voters, nodes);
    }
    SortedSet<NodeId> staying = new TreeSet<>(voters);
    staying.removeIf(this::isGone);
    Optional<NodeId> next = VoterChoice.next(staying, nodes, wanted, STABLE_NANOS);
    if (next.isPresent()) {
      return staying.containsAll(voters) ? invite(next.get()) : removeGoneVoter(voters);
    }
    if (VoterChoice.next(staying, nodes, wanted, 0).isPresent()) {
      return Optional.empty(); // A missing voter will be stable soon.
    }
    List<Candidate> voting = nodes.stream().filter(node -> voters.contains(node.id())).toList();
    // Two voters stay, because one alone would keep the only sure copy of policy.
    if (voters.size() > wanted || (voters.size() % 2 == 0 && voters.size() > 2)) {
      return retireOne(voters, voting);
    }
    boolean movable = voters.size() == wanted || voters.size() == 3;
    return movable && settled(voting) == voters.size() ? moveOne(voting, nodes) : Optional.empty();
  }

  /**
   * Removes a voter only if a majority of the others can commit that. Raft uses a new voter set
   * before it is committed, so the removed voter's return would no longer restore the majority.
   */
  private Optional<Step> removeGoneVoter(Collection<NodeId> voters) {
    return voters.stream()
        .filter(id -> isGone(id) && haveMajorityWithout(id, voters))
        .sorted()
        .findFirst()
        .flatMap(id -> change(new Step.Remove(id)));
  }

  private boolean haveMajorityWithout(NodeId removed, Collection<NodeId> voters) {
    long present = voters.stream().filter(id -> !id.equals(removed) && isPresent(id)).count();
    return present > (voters.size() - 1) / 2;
  }

  private boolean isPresent(NodeId id) {
    return id.equals(self)
        || (usableSince.containsKey(id) && !suspected.contains(id) && enrolled.isNode(id));
  }

  /** Retires a voter that is leaving, after a successor has joined if there is one. */
  private Optional<Step> handOver(NodeId leaver, Collection<NodeId> voters, List<Candidate> nodes) {
    if (voters.stream().anyMatch(this::isGone)) {
      return removeGoneVoter(voters);
    }
    SortedSet<NodeId> staying = new TreeSet<>(voters);
    staying.remove(leaver);
    if (VoterChoice.next(staying, nodes, voters.size(), 0).isPresent()) {
      return VoterChoice.next(staying, nodes, voters.size(), STABLE_NANOS).flatMap(this::invite);
    }
    if (staying.isEmpty() || !staying.stream().allMatch(this::isPresent)) {
      return Optional.empty();
    }
    surplus = leaver;
    return change(new Step.Retire(leaver));
  }

  /**
   * Tests whether a node hands over its vote, and gets none. The leaves of a fleet do not follow
   * each other and pay for every byte, so even a single other node is the better set of voters.
   */
  private Predicate<NodeId> unfitToVote() {
    Predicate<NodeId> atLeaf = id -> links.prices().get().isInFleet(site(id));
    long now = nanoTime.getAsLong();
    boolean hasCore =
        usableSince.entrySet().stream()
            .anyMatch(node ->
                !atLeaf.test(node.getKey())
                    && !leaving.contains(node.getKey())
                    && mayGetVote(node.getKey())
                    && now - node.getValue() >= STABLE_NANOS);
    return id -> leaving.contains(id) || !mayGetVote(id) || (hasCore && atLeaf.test(id));
  }

  private List<Candidate> candidates(
      Collection<NodeId> voters, int wanted, Predicate<NodeId> unfit) {
    long now = nanoTime.getAsLong();
    List<NodeId> able =
        usableSince.keySet().stream()
            .filter(id -> leaving.contains(id) || !unfit.test(id))
            .toList();
    Set<String> home =
        links.homeSites(
            sites(able),
            sites(able.stream().filter(id -> links.isWellConnected(id, site(id))).toList()),
            sites(voters),
            wanted);
    List<Candidate> nodes = new ArrayList<>();
    usableSince.forEach(
        (id, since) -> nodes.add(new Candidate(id, site(id), now - since, handicap(id, home))));
    nodes.removeIf(node -> unfit.test(node.id()));
    return nodes;
  }

  private Handicap handicap(NodeId id, Set<String> homeSites) {
    if (!homeSites.contains(site(id))) {
      return Handicap.METERED;
    }
    return links.dialsOutOnly().test(id) ? Handicap.DIALS_OUT_ONLY : Handicap.NONE;
  }

  private List<String> sites(Collection<NodeId> nodes) {
    return nodes.stream().map(this::site).toList();
  }

  private String site(NodeId id) {
    return enrolled.labels(id).getOrDefault("site", "");
  }

  private static long settled(List<Candidate> nodes) {
    return nodes.stream().filter(node -> node.usableNanos() >= SETTLED_NANOS).count();
  }

  /** Retires a voter that is away, or else the one that is missed least, if the rest are well. */
  private Optional<Step> retireOne(Collection<NodeId> voters, List<Candidate> voting) {
    Optional<NodeId> away =
        voters.stream().filter(id -> goneSince.containsKey(id)).sorted().findFirst();

    NodeId chosen = away.orElseGet(() -> VoterChoice.surplus(voting, self));
    List<Candidate> rest = voting.stream().filter(node -> !node.id().equals(chosen)).toList();
    if (settled(rest) < voters.size() - 1 || !haveMajorityWithout(chosen, voters)) {
      return Optional.empty();
    }
    surplus = chosen;
    return change(new Step.Retire(chosen));
  }

  /** Invites a better voter once it has been the better one for a while, and gives up in time. */
  private Optional<Step> moveOne(List<Candidate> voting, List<Candidate> nodes) {
    long now = nanoTime.getAsLong();
    List<Candidate> others =
        nodes.stream()
            .filter(node -> !voting.contains(node))
            .filter(node -> damper.allows(node.site(), node.usableNanos(), now))
            .toList();
    NodeId to = VoterChoice.better(voting, others).orElse(null);
    Move last = move;
    if (to == null) {
      move = null;
      return Optional.empty();
    }
    boolean continues =
        last != null && last.to().equals(to) && now - last.seenNanos() < SETTLED_NANOS;
    long since = last != null && continues ? last.sinceNanos() : now;
    move = new Move(to, since, now);
    if (now - since >= SETTLED_NANOS + MOVE_LIMIT_NANOS) {
      damper.onSetback(site(to), now);
      return Optional.empty();
    }
    return now - since >= SETTLED_NANOS ? invite(to) : Optional.empty();
  }

  private Optional<Step> invite(NodeId node) {
    long now = nanoTime.getAsLong();
    if (Objects.equals(invited, node) && now - invitedAtNanos < CHANGE_INTERVAL_NANOS) {
      return Optional.empty();
    }
    invited = node;
    invitedAtNanos = now;
    return change(new Step.Invite(node));
  }

  private Optional<Step> change(Step step) {
    changedAtNanos = nanoTime.getAsLong();
    return Optional.of(step);
  }
}
