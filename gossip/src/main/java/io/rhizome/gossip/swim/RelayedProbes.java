// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.PacketSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The pending indirect probes that this node runs for other members. The oldest is evicted when the
 * table is full. Acks later than two probe intervals are not relayed.
 */
final class RelayedProbes {
  private static final int MAX_PENDING = 256;

  /** A nack is sent after 4/5 of the probe time-out, to arrive before the requester gives up. */
  private static final int NACK_SHARE = 4;

  private static final int NACK_DIVISOR = 5;

  private final long lifetimeNanos;
  private final long nackNanos;
  private final Map<Long, Relay> pending = new LinkedHashMap<>();
  private final Map<Long, Relay> silent = new LinkedHashMap<>();

  /** An indirect probe with its requester and the requester's nonce. */
  record Relay(PacketSource asker, long nonce, NodeId target, long sentNanos) {}

  RelayedProbes(GossipConfig config) {
    this.lifetimeNanos = 2 * config.probeIntervalNanos();
    this.nackNanos = config.probeTimeoutNanos() / NACK_DIVISOR * NACK_SHARE;
  }

  /** Registers an indirect probe. {@code own} is the nonce of this node's ping. */
  void begin(long now, long own, PacketSource asker, long nonce, NodeId target) {
    if (pending.size() >= MAX_PENDING) {
      long oldest = pending.keySet().iterator().next();
      pending.remove(oldest);
      silent.remove(oldest);
    }
    Relay relay = new Relay(asker, nonce, target, now);
    pending.put(own, relay);
    silent.put(own, relay);
  }

  /** Returns the probes that are due for a nack, each once. A later ack is still relayed. */
  List<Relay> unanswered(long now) {
    List<Relay> found = new ArrayList<>();
    var oldest = silent.values().iterator();
    while (oldest.hasNext()) {
      Relay relay = oldest.next();
      if (now - relay.sentNanos() < nackNanos) {
        break;
      }
      oldest.remove();
      found.add(relay);
    }
    return found;
  }

  /** The time at which the next nack is due, or {@code fallback} if that is earlier. */
  long nextDeadlineNanos(long fallback) {
    return silent.isEmpty()
        ? fallback
        : Math.min(fallback, silent.values().iterator().next().sentNanos() + nackNanos);
  }

  /** Completes the indirect probe for an ack; null if there is none or the ack is too late. */
  @Nullable Relay end(long now, NodeId from, long nonce) {
    Relay relay = pending.get(nonce);
    if (relay == null || !relay.target().equals(from)) {
      return null;
    }
    pending.remove(nonce);
    silent.remove(nonce);
    return now - relay.sentNanos() <= lifetimeNanos ? relay : null;
  }
}
