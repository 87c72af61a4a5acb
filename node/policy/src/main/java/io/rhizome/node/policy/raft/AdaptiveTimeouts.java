// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.rhizome.gossip.NodeId;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Derives a voter's time-outs from the round-trip times to the other voters. Thread-safe.
 *
 * <p>Goals: on fast links, replace a lost leader within the configured time; on slow, lossy links,
 * keep a live leader. Algorithm: take the median of each voter's recent round trips, which ignores
 * connection set-up and retransmissions, and use the slowest voter. The election time-out is a
 * multiple of that, at least the configured value, and changes with hysteresis. Example: round
 * trips of 600 ms give 4.8 s, of which two consecutive losses use 3 s.
 *
 * <p>Calls that overlap count once. All calls that waited for the end of an outage return together,
 * and would otherwise pass for a slow link just when an election is needed.
 */
final class AdaptiveTimeouts {
  private static final int ROUND_TRIPS_OF_ELECTION = 8;
  private static final int ROUND_TRIPS_OF_CALL = 4;
  private static final double ROUND_TRIPS_OF_ANSWER = 1.5;
  private static final int MAX_SAMPLES = 7;
  private static final double TOO_SHORT = 1.5;
  private static final double TOO_LONG = 0.5;
  private static final Duration LONGEST = Duration.ofSeconds(30);

  private final Duration least;
  private final SortedMap<NodeId, Deque<Long>> lastNanos = new TreeMap<>();
  private final SortedMap<NodeId, Long> sampledNanos = new TreeMap<>();
  private Duration election;

  /** Starts with the minimum election time-out. */
  AdaptiveTimeouts(Duration least) {
    this.least = least;
    this.election = least;
  }

  /** Records a round trip, unless it began before the voter's last sample ended. */
  synchronized void onRoundTrip(NodeId voter, long sentNanos, long nowNanos) {
    if (sentNanos - sampledNanos.getOrDefault(voter, sentNanos) < 0) {
      return;
    }
    sampledNanos.put(voter, nowNanos);
    Deque<Long> last = lastNanos.computeIfAbsent(voter, first -> new ArrayDeque<>());
    last.addLast(nowNanos - sentNanos);
    if (last.size() > MAX_SAMPLES) {
      last.removeFirst();
    }
    long wanted = ROUND_TRIPS_OF_ELECTION * slowest();
    wanted = Math.min(Math.max(wanted, least.toNanos()), LONGEST.toNanos());
    double off = (double) wanted / election.toNanos();
    if (off >= TOO_SHORT || off <= TOO_LONG) {
      election = Duration.ofNanos(wanted);
    }
  }

  /** Drops the samples of former voters. */
  synchronized void onVoters(Collection<NodeId> voters) {
    lastNanos.keySet().retainAll(voters);
    sampledNanos.keySet().retainAll(voters);
  }

  /** Returns the election time-out. */
  synchronized Duration election() {
    return election;
  }

  /** Returns the time-out of an RPC, at least the given minimum. */
  synchronized long callNanos(long leastNanos) {
    return Math.max(leastNanos, ROUND_TRIPS_OF_CALL * slowest());
  }

  /**
   * Returns the time-out of an RPC that the receiver answers locally, at least the given minimum.
   */
  synchronized long answerNanos(long leastNanos) {
    return Math.max(leastNanos, Math.round(ROUND_TRIPS_OF_ANSWER * slowest()));
  }

  /**
   * Returns the slowest voter's round trip in nanoseconds. Ignores a voter with a single sample,
   * which may be that of an outage.
   */
  synchronized long slowest() {
    return lastNanos.values().stream()
        .filter(samples -> samples.size() > 1)
        .mapToLong(AdaptiveTimeouts::median)
        .max()
        .orElse(0);
  }

  private static long median(Deque<Long> nanos) {
    return nanos.stream().sorted().skip((nanos.size() - 1) / 2).findFirst().orElse(0L);
  }
}
