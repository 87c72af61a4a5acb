// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.members;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.records.SuspectMessage;
import java.util.Collection;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The open suspicion of one member incarnation, with the signed messages of its distinct sources.
 *
 * <p>A single source may itself be slow, so the time-out starts long. Each independent confirmation
 * shortens it, down to SWIM's time-out (Lifeguard, section IV.B). With C of K confirmations:
 *
 * <pre>
 * time = longest - (longest - shortest) * log(C + 1) / log(K + 1)
 * </pre>
 *
 * <p>Gossip occasionally misses a node: one time in 3,000 with 50 members and 8 transmissions. To
 * avoid missing a refutation, the suspect is challenged directly after half the shortest time-out,
 * and again after each further quarter.
 */
public final class Suspicion {
  private final long shortestNanos;
  private final long longestNanos;
  private final int wanted;
  private final SortedMap<NodeId, SuspectMessage> messages = new TreeMap<>();
  private long sinceNanos;
  private long challengeNanos;

  private Suspicion(long nowNanos, long shortestNanos, long longestNanos, int wanted) {
    this.shortestNanos = shortestNanos;
    this.longestNanos = longestNanos;
    this.wanted = wanted;
    this.sinceNanos = nowNanos;
    this.challengeNanos = nowNanos + shortestNanos / 2;
  }

  /**
   * Starts the clock: the time to refute grows with the logarithm of the mesh (SWIM, 4.2).
   *
   * @param leastNanos the time that the link to the suspect needs for a refutation
   */
  static Suspicion raise(long nowNanos, GossipConfig config, int members, long leastNanos) {
    // Neither the first source nor the suspect can confirm.
    int wanted = Math.max(0, Math.min(config.lifeguard().confirmations(), members - 2));
    long shortest = config.suspicionNanos(members);
    long longest = wanted > 0 ? shortest * config.lifeguard().unconfirmedFactor() : shortest;
    return new Suspicion(
        nowNanos, Math.max(leastNanos, shortest), Math.max(leastNanos, longest), wanted);
  }

  /** Starts a fixed time-out for a metered member, which this node does not probe to confirm. */
  static Suspicion raiseMetered(long nowNanos, long timeoutNanos) {
    return new Suspicion(nowNanos, timeoutNanos, timeoutNanos, 1);
  }

  /** Adds a suspect message; false if its source is known or no more confirmations are needed. */
  boolean add(SuspectMessage suspectMessage) {
    return isWanted(suspectMessage.source())
        && messages.put(suspectMessage.source(), suspectMessage) == null;
  }

  /** True if a message from this source would count. */
  boolean isWanted(NodeId source) {
    return messages.size() <= wanted && !messages.containsKey(source);
  }

  boolean hasSource(NodeId source) {
    return messages.containsKey(source);
  }

  /** The number of distinct sources. */
  int sourceCount() {
    return messages.size();
  }

  /** The only source; null if there are several. */
  @Nullable NodeId soleSource() {
    return messages.size() == 1 ? messages.firstKey() : null;
  }

  public Collection<SuspectMessage> messages() {
    return Collections.unmodifiableCollection(messages.values());
  }

  boolean isChallengeDue(long nowNanos) {
    return nowNanos - challengeNanos >= 0;
  }

  void onChallenged() {
    challengeNanos += Math.max(1, shortestNanos / 4);
  }

  /** Restarts the time-out from the time of a direct ack by the suspect. */
  void restartAt(long nanos) {
    sinceNanos = Math.max(sinceNanos, nanos);
  }

  /** True if a member that is alive should have refuted by now. */
  public boolean isOverdue(long nowNanos) {
    return nowNanos - sinceNanos >= shortestNanos;
  }

  boolean isExpired(long nowNanos) {
    return nowNanos - expiryNanos() >= 0;
  }

  /** The time of the next challenge or of the time-out, whichever is earlier. */
  long nextNanos() {
    return Math.min(challengeNanos, expiryNanos());
  }

  private long expiryNanos() {
    if (wanted == 0) {
      return sinceNanos + longestNanos;
    }
    double shortened = StrictMath.log(Math.max(1, messages.size())) / StrictMath.log(wanted + 1.0);
    long off = (long) ((longestNanos - shortestNanos) * shortened);
    return sinceNanos + Math.max(shortestNanos, longestNanos - off);
  }
}
