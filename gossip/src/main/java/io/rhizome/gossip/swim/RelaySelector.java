// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Detects that this node cannot be reached, and selects relays for it. Behind a NAT or an
 * outbound-only firewall, its probes succeed, but it receives no pings and keeps being suspected.
 * The node then keeps streams open to a few members and lists them as relays in its alive record.
 */
final class RelaySelector {
  private static final long WATCH_NANOS = 20_000_000_000L;
  private static final long KEEP_ALIVE_NANOS = 5_000_000_000L;

  /** A reachable node receives about one ping per probe interval. */
  private static final int FEW_PINGS = 3;

  private static final int REFUTATIONS = 2;

  private final MemberTable table;
  private final Random random;
  private List<NodeId> relays = List.of();
  private int pings;
  private int refutations;
  private int answers;
  private long watchNanos;
  private long keepAliveNanos;

  RelaySelector(MemberTable table, Random random, long nowNanos) {
    this.table = table;
    this.random = random;
    this.watchNanos = nowNanos + WATCH_NANOS;
    this.keepAliveNanos = nowNanos + KEEP_ALIVE_NANOS;
  }

  /** A ping came by datagram. */
  void onPing() {
    pings++;
  }

  /** Records that this node refuted a suspicion. */
  void onRefuted() {
    refutations++;
  }

  /** A probe of this node was answered. */
  void onAnswer() {
    answers++;
  }

  /** Evaluates the observation window if it has ended; true if {@link #relays()} changed. */
  boolean onTick(long now) {
    if (now - watchNanos < 0) {
      return false;
    }
    boolean unreachable = refutations >= REFUTATIONS && pings < FEW_PINGS && answers > pings;
    boolean reachable = !relays.isEmpty() && pings >= 2 * FEW_PINGS;
    pings = 0;
    refutations = 0;
    answers = 0;
    watchNanos = now + WATCH_NANOS;
    List<NodeId> before = relays;
    if (reachable) {
      relays = List.of();
    } else if (unreachable || !relays.isEmpty()) {
      relays = chosen();
    }
    return !relays.equals(before);
  }

  /** Keeps the reachable relays and replaces the others. */
  private List<NodeId> chosen() {
    List<NodeId> chosen = new ArrayList<>();
    for (NodeId relay : relays) {
      Peer peer = table.get(relay);
      if (peer != null && isFit(peer)) {
        chosen.add(relay);
      }
    }
    int missing = Contact.MAX_RELAYS - chosen.size();
    for (Peer peer :
        table.usable().sample(random, missing, peer -> isFit(peer) && !chosen.contains(peer.id))) {
      chosen.add(peer.id);
    }
    return chosen;
  }

  private static boolean isFit(Peer peer) {
    return peer.status.usable()
        && peer.contact.relays().isEmpty()
        && peer.link.reachability().equals(Reachability.DIRECT);
  }

  /** True if a keep-alive to the relays is due. Schedules the next one. */
  boolean isKeepAliveDue(long now) {
    if (relays.isEmpty() || now - keepAliveNanos < 0) {
      return false;
    }
    keepAliveNanos = now + KEEP_ALIVE_NANOS;
    return true;
  }

  List<NodeId> relays() {
    return relays;
  }

  long nextDeadlineNanos() {
    return relays.isEmpty() ? watchNanos : Math.min(watchNanos, keepAliveNanos);
  }
}
