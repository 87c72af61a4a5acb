// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.members;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.swim.port.PacketSource;
import org.jspecify.annotations.Nullable;

/**
 * Derives one member's reachability from the latest evidence: direct acks, relayed acks, time-outs
 * and suspicions by other members.
 */
public final class PeerLink {
  private static final long NEVER = Long.MIN_VALUE / 2;

  private long answeredNanos = NEVER;
  private long silentNanos = NEVER;
  private long suspectedNanos = NEVER;
  private @Nullable NodeId relay;
  private boolean streamed;
  private long streamSeenNanos = NEVER;

  /** Records a direct ack. */
  void onAnswer(long now, PacketSource.Link how) {
    answeredNanos = now;
    relay = null;
    streamed = how == PacketSource.Link.STREAM;
  }

  /** Records an ack relayed by a helper, unless a direct ack arrived since {@code sinceNanos}. */
  void onRelayed(long sinceNanos, long now, NodeId helper) {
    if (answeredNanos < sinceNanos) {
      silentNanos = now;
      relay = helper;
    }
  }

  /** Records a probe time-out, unless a direct ack arrived since {@code sinceNanos}. */
  void onSilence(long sinceNanos, long now) {
    if (answeredNanos < sinceNanos) {
      silentNanos = now;
      relay = null;
    }
  }

  /** Records another member's suspicion, unless a recent direct ack contradicts it. */
  void onSuspected(long now, long freshNanos) {
    if (now - answeredNanos > freshNanos) {
      suspectedNanos = now;
    }
  }

  /** Clears the suspicion. */
  void onRefuted() {
    suspectedNanos = NEVER;
  }

  /** Records a packet received over a stream, which shows that the stream is open. */
  void onStreamSeen(long now) {
    streamSeenNanos = now;
  }

  /** True if the last direct ack arrived over a stream. */
  public boolean isStreamed() {
    return streamed;
  }

  /** True if the latest evidence is a direct ack by datagram. */
  public boolean answersDatagrams() {
    return !streamed && answeredNanos != NEVER && answeredNanos >= silentNanos;
  }

  /** True if a packet arrived over a stream within the given time. */
  public boolean hasStream(long now, long withinNanos) {
    return now - streamSeenNanos <= withinNanos;
  }

  /** True if the member has answered the latest probe directly. */
  public boolean isNeighbour() {
    return hasEverAnswered() && answeredNanos >= silentNanos;
  }

  public boolean hasEverAnswered() {
    return answeredNanos != NEVER;
  }

  /** True if the latest probe got no direct ack. */
  public boolean isSilent() {
    return silentNanos > answeredNanos;
  }

  public boolean answeredSince(long nanos) {
    return answeredNanos >= nanos;
  }

  /** The time of the last direct ack; far in the past if there was none. */
  public long answeredNanos() {
    return answeredNanos;
  }

  /** The helper that last reached the member while direct probes fail, or null. */
  public @Nullable NodeId relay() {
    return relay;
  }

  public Reachability reachability() {
    if (answeredNanos >= silentNanos && answeredNanos >= suspectedNanos) {
      return Reachability.DIRECT;
    }
    NodeId helper = relay;
    return helper == null || suspectedNanos > silentNanos
        ? Reachability.NONE
        : new Reachability.Via(helper);
  }
}
