// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.follower;

import io.rhizome.gossip.Backoff;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.PolicySource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which voter a follower follows, and when.
 *
 * <table>
 * <caption>Transitions</caption>
 * <tr><th>from</th><th>event</th><th>to</th></tr>
 * <tr><td>waiting</td><td>tick, due, a voter is known</td><td>following that one</td></tr>
 * <tr><td>following</td><td>progress</td><td>following; the next wait is the shortest again</td></tr>
 * <tr><td>following</td><td>its voter stays without a majority, and others are known</td><td>the driver ends the stream; the next voter gets twice the time</td></tr>
 * <tr><td>following</td><td>end</td><td>waiting; the next voter in turn, and after each round of all voters a wait that is twice as long</td></tr>
 * <tr><td>waiting</td><td>news of a voter</td><td>waiting; due at once, unless policy was refused</td></tr>
 * </table>
 *
 * <p>Not thread-safe.
 */
final class FollowerState {
  static final Backoff WAIT_NANOS = new Backoff(100_000_000L, 5_000_000_000L);

  /** The wait for a voter without a majority, which may never learn that it lost its vote. */
  static final Backoff PATIENCE_NANOS = new Backoff(2_000_000_000L, 60_000_000_000L);

  /** The wait after refused policy, which may have been a whole state on a priced link. */
  static final Backoff REFUSED_NANOS = new Backoff(100_000_000L, 600_000_000_000L);

  private static final int MAX_VOTERS = 16;

  private final RandomGenerator random;
  private List<NodeId> voters = List.of();
  private @Nullable NodeId self;
  private int turn;
  private int endsInRound;
  private boolean following;
  private long dueNanos;
  private long waitNanos = WAIT_NANOS.first();
  private long refusedNanos;
  private long patienceNanos = PATIENCE_NANOS.first();
  private OptionalLong leaveNanos = OptionalLong.empty();

  /** Starts without delay at a random voter. */
  FollowerState(RandomGenerator random, long nowNanos) {
    this.random = random;
    this.dueNanos = nowNanos;
    this.turn = random.nextInt(Integer.MAX_VALUE);
  }

  /** Sets the voters that may be followed. */
  void onVoters(List<NodeId> known) {
    voters = List.copyOf(known);
  }

  /** Leaves this node out of the voters that are tried, because it has no news for itself. */
  void onOwnVoter(NodeId node) {
    self = node;
  }

  /**
   * Takes the followed voter's report. The list of a voter without a majority may be old, so it
   * only adds to the voters that are tried.
   */
  void onReport(PolicySource.Voting report, long nowNanos) {
    if (report.current()) {
      voters = report.voters();
      patienceNanos = PATIENCE_NANOS.first();
      leaveNanos = OptionalLong.empty();
      return;
    }
    voters =
        Stream.concat(report.voters().stream(), voters.stream())
            .distinct()
            .limit(MAX_VOTERS)
            .sorted()
            .toList();
    if (leaveNanos.isEmpty()) {
      leaveNanos = OptionalLong.of(nowNanos + patienceNanos);
      patienceNanos = PATIENCE_NANOS.next(patienceNanos);
    }
  }

  /** Adds voters that a former one has named, and makes one of them due at once. */
  void onReferral(List<NodeId> referred, long nowNanos) {
    voters =
        Stream.concat(referred.stream(), voters.stream()).distinct().limit(MAX_VOTERS).toList();
    turn = random.nextInt(referred.size());
    dueNanos = nowNanos;
  }

  /** Returns whether another voter should be tried, because this one has no majority. */
  boolean shouldLeave(long nowNanos) {
    return leaveNanos.isPresent() && voters.size() > 1 && nowNanos - leaveNanos.getAsLong() >= 0;
  }

  /** Resets the backoff after a message from the voter. */
  void onProgress() {
    waitNanos = WAIT_NANOS.first();
  }

  /** Lengthens the next wait, because the voter's policy was refused. */
  void onRefused() {
    refusedNanos = REFUSED_NANOS.next(refusedNanos);
    waitNanos = refusedNanos;
  }

  /** Forgets earlier refusals, because a voter's policy was accepted. */
  void onAccepted() {
    refusedNanos = 0;
  }

  /** Schedules the next voter after a stream ended. */
  void onEnd(long nowNanos) {
    following = false;
    leaveNanos = OptionalLong.empty();
    turn = (turn + 1) & Integer.MAX_VALUE;
    long nanos = WAIT_NANOS.first();
    if (++endsInRound >= voters.size() || refusedNanos > 0) {
      endsInRound = 0;
      nanos = waitNanos;
      waitNanos = WAIT_NANOS.next(waitNanos);
    }
    dueNanos = nowNanos + nanos / 2 + random.nextLong(nanos / 2 + 1);
  }

  /** Begins a round of the voters at once, because there is news that one of them answers. */
  void hasten(long nowNanos) {
    if (refusedNanos == 0) {
      endsInRound = 0;
      dueNanos = nowNanos;
    }
  }

  /** Returns the voter to connect to, if a connection is due. */
  Optional<NodeId> onTick(long nowNanos) {
    List<NodeId> others = voters.stream().filter(voter -> !Objects.equals(voter, self)).toList();
    if (following || others.isEmpty() || nowNanos - dueNanos < 0) {
      return Optional.empty();
    }
    following = true;
    return Optional.of(others.get(turn % others.size()));
  }
}
