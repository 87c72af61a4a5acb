// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.Backoff;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.EpochStatement;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of a node's voter role. It owns no thread, clock, file or store: its driver,
 * {@link QuorumDriver}, passes in time and events, one at a time, and carries out the returned
 * actions in their order.
 *
 * <pre>
 * state       event                                   next        actions
 * LOADING     no vote on disk                         FOLLOWER    Follow; Probe if this is the founder
 * LOADING     a vote of the newest epoch              OPENING     Open
 * LOADING     a vote of an earlier epoch              RESIGNING   Resign
 * LOADING     a recovery that did not end             RECOVERING  Resume
 * FOLLOWER    invited, founding, or counted by voters OPENING     Open
 * FOLLOWER    newer epoch                             FOLLOWER    Follow its node only
 * FOLLOWER    ordered to recover                      RECOVERING  Recover
 * FOLLOWER    is the only voter that it knows         FOLLOWER    Survey
 * FOLLOWER    all other nodes confirm that            RECOVERING  Rebuild
 * OPENING     opened                                  JOINING     -
 * JOINING     got its vote                            VOTER       Serve
 * JOINING     refused, and its log is new             RESIGNING   Resign
 * JOINING,    newer epoch                             RESIGNING   Resign
 *   VOTER     ordered to recover                      RECOVERING  Recover
 * VOTER       others decided that it has no vote      RESIGNING   Resign
 * RESIGNING   resigned                                FOLLOWER    -
 * RECOVERING  recovered                               VOTER       -
 * any         failed                                  FAILED      -
 * FAILED      ordered to recover                      RECOVERING  Recover
 * FAILED      time to retry                           LOADING     Load
 * </pre>
 *
 * <p>LOADING, OPENING, RESIGNING and RECOVERING are busy states: one action is under way, and only
 * its end or failure leaves them. A newer epoch that is learned meanwhile counts as soon as it has
 * ended. A failure is treated like a crash: after a pause, which doubles up to a minute, everything
 * starts again from what is on disk. Any other event that a state does not list changes nothing.
 */
final class QuorumState {
  static final Backoff RETRY_NANOS = new Backoff(1_000_000_000L, 60_000_000_000L);

  private final NodeId self;
  private final NodeId founder;
  private State state = State.LOADING;

  /** The newest known epoch; null before the first recovery. */
  private @Nullable EpochStatement epoch;

  /** The epoch label of the voter on disk. */
  private String voteEpoch = "";

  private long pauseNanos = RETRY_NANOS.first();
  private long retryNanos;

  /** The states; see the table above. */
  enum State {
    LOADING,
    FOLLOWER,
    OPENING,
    JOINING,
    VOTER,
    RESIGNING,
    RECOVERING,
    FAILED
  }

  /** A task of the driver. */
  sealed interface Action {
    /** Close any open voter, and read the vote on disk: {@link #onLoaded}. */
    record Load() implements Action {}

    /** Ask other nodes whether this one may found policy: {@link #onFounding}. */
    record Probe() implements Action {}

    /**
     * Follow these voters.
     *
     * @param exclusively true to replace the known voters; false to apply only if none are known
     */
    record Follow(List<NodeId> voters, boolean exclusively) implements Action {}

    /**
     * Open the voter on disk, or a new one: {@link #onOpened}.
     *
     * @param beside the other voters; empty to found policy
     */
    record Open(SortedSet<NodeId> beside) implements Action {}

    /** Serve the voter's policy to readers. */
    record Serve() implements Action {}

    /**
     * Stop voting and follow these voters: {@link #onResigned}.
     *
     * @param keepLog true to keep the log for inspection, false to delete it
     */
    record Resign(List<NodeId> voters, boolean keepLog) implements Action {}

    /** Begin that epoch as its only voter: {@link #onRecovered}. */
    record Recover(EpochStatement order) implements Action {}

    /** Resume an interrupted recovery: {@link #onRecovered}. */
    record Resume() implements Action {}

    /**
     * Ask all other nodes whether this one, which has no log, is the only voter: {@link #onAlone}.
     */
    record Survey() implements Action {}

    /** Begin a new log with the copy of policy, in the same epoch: {@link #onRecovered}. */
    record Rebuild() implements Action {}
  }

  /**
   * The voter state on disk.
   *
   * @param exists whether a voter directory exists
   * @param epoch its epoch label
   * @param recovering whether this node declared the newest epoch and has not finished the recovery
   */
  record StoredVote(boolean exists, String epoch, boolean recovering) {}

  /**
   * Starts in LOADING.
   *
   * @param founder the node that may bootstrap policy; followed while no other voter is known
   * @param epoch the newest known epoch
   */
  QuorumState(NodeId self, NodeId founder, @Nullable EpochStatement epoch) {
    this.self = self;
    this.founder = founder;
    this.epoch = epoch;
  }

  State state() {
    return state;
  }

  /** True if an order to recover can be carried out now. */
  boolean canRecover() {
    return state == State.FOLLOWER
        || state == State.JOINING
        || state == State.VOTER
        || state == State.FAILED;
  }

  List<Action> onStart() {
    return List.of(new Action.Load());
  }

  /** The disk was read. The voters come from the follower copy. */
  List<Action> onLoaded(StoredVote stored, Collection<NodeId> voters) {
    require(State.LOADING);
    if (stored.recovering()) {
      return enter(State.RECOVERING, new Action.Resume());
    }
    if (stored.exists()) {
      return stored.epoch().equals(newestEpoch())
          ? open(voters.isEmpty() ? trusted() : voters)
          : resign(trusted(), true);
    }
    state = State.FOLLOWER;
    List<Action> actions = new ArrayList<>();
    actions.add(new Action.Follow(trusted(), false));
    if (self.equals(founder)) {
      actions.add(new Action.Probe());
    }
    return actions;
  }

  /** A known voter invited this node to join the given voters. */
  List<Action> onInvited(Collection<NodeId> voters) {
    return state == State.FOLLOWER ? open(voters) : List.of();
  }

  /** No other node has policy, and this one may found it. */
  List<Action> onFounding() {
    return state == State.FOLLOWER ? open(List.of()) : List.of();
  }

  /**
   * Advances time.
   *
   * @param voters the known voters. A follower that is among them has lost its directory, so it
   *     leaves and joins again.
   */
  List<Action> onTick(long nowNanos, Collection<NodeId> voters) {
    if (state == State.FAILED && nowNanos - retryNanos >= 0) {
      return enter(State.LOADING, new Action.Load());
    }
    if (state != State.FOLLOWER || !voters.contains(self)) {
      return List.of();
    }
    return voters.size() > 1 ? open(voters) : List.of(new Action.Survey());
  }

  /** No other node knows another voter, or a later policy than this node's copy. */
  List<Action> onAlone() {
    return state == State.FOLLOWER ? enter(State.RECOVERING, new Action.Rebuild()) : List.of();
  }

  /** The voter was opened in the given epoch. */
  List<Action> onOpened(String openedEpoch) {
    require(State.OPENING);
    state = State.JOINING;
    voteEpoch = openedEpoch;
    return resignIfOutdated();
  }

  /** The open voter became a voting member. */
  List<Action> onVote() {
    if (state != State.JOINING) {
      return List.of();
    }
    pauseNanos = RETRY_NANOS.first();
    return enter(State.VOTER, new Action.Serve());
  }

  /** The join was refused. The log is new, so deleting it loses nothing. */
  List<Action> onRefused(Collection<NodeId> voters) {
    return state == State.JOINING ? resign(List.copyOf(others(voters)), false) : List.of();
  }

  /** The leader confirmed a voter set without this node. */
  List<Action> onLostVote(Collection<NodeId> voters) {
    return state == State.VOTER ? resign(List.copyOf(voters), false) : List.of();
  }

  /** The resignation is complete. */
  List<Action> onResigned() {
    require(State.RESIGNING);
    state = State.FOLLOWER;
    // A newer epoch may have begun meanwhile.
    return epoch == null || voteEpoch.equals(newestEpoch())
        ? List.of()
        : List.of(new Action.Follow(trusted(), true));
  }

  /** A newer epoch has begun. */
  List<Action> onEpoch(EpochStatement newest) {
    epoch = newest;
    return switch (state) {
      case FOLLOWER, FAILED -> List.of(new Action.Follow(trusted(), true));
      case JOINING, VOTER -> resignIfOutdated();
      case LOADING, OPENING, RESIGNING, RECOVERING -> List.of();
    };
  }

  /** An operator ordered a recovery from this node. Requires {@link #canRecover}. */
  List<Action> onRecoveryOrder(EpochStatement order) {
    if (!canRecover()) {
      throw new IllegalStateException("cannot recover while " + state);
    }
    return enter(State.RECOVERING, new Action.Recover(order));
  }

  /** The recovery has ended: this node is the only voter of the epoch with that label. */
  List<Action> onRecovered(String recoveredEpoch) {
    require(State.RECOVERING);
    state = State.VOTER;
    voteEpoch = recoveredEpoch;
    pauseNanos = RETRY_NANOS.first();
    return resignIfOutdated();
  }

  /**
   * The current step or the voter failed.
   *
   * @return the delay before the retry, in nanoseconds
   */
  long onFailure(long nowNanos) {
    state = State.FAILED;
    long pause = pauseNanos;
    retryNanos = nowNanos + pause;
    pauseNanos = RETRY_NANOS.next(pause);
    return pause;
  }

  private List<Action> resignIfOutdated() {
    return voteEpoch.equals(newestEpoch()) ? List.of() : resign(trusted(), true);
  }

  private List<Action> resign(List<NodeId> voters, boolean keepLog) {
    voteEpoch = newestEpoch();
    return enter(State.RESIGNING, new Action.Resign(voters, keepLog));
  }

  private List<Action> open(Collection<NodeId> voters) {
    return enter(State.OPENING, new Action.Open(others(voters)));
  }

  private List<Action> enter(State next, Action action) {
    state = next;
    return List.of(action);
  }

  private void require(State expected) {
    if (state != expected) {
      throw new IllegalStateException("expected " + expected + ", not " + state);
    }
  }

  private SortedSet<NodeId> others(Collection<NodeId> voters) {
    SortedSet<NodeId> others = new TreeSet<>(voters);
    others.remove(self);
    return others;
  }

  private String newestEpoch() {
    return epoch == null ? "" : epoch.label();
  }

  /** Returns the first voter of the newest epoch, unless it is this node. */
  private List<NodeId> trusted() {
    NodeId first = epoch == null ? founder : epoch.node();
    return first.equals(self) ? List.of() : List.of(first);
  }
}
