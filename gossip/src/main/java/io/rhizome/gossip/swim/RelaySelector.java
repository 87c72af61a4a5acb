// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.swim.members.MemberTable;
import io.rhizome.gossip.swim.members.Peer;
import io.rhizome.gossip.swim.port.RelayAdvice;
import io.rhizome.gossip.swim.records.Contact;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Decides whether this node needs relays, and selects them. The node keeps streams open to its
 * relays and lists them in its alive record.
 *
 * <p>It needs relays if the driver {@linkplain RelayAdvice advises} so, or if its probes succeed
 * while it receives no pings and keeps being suspected.
 *
 * <p>Relays are chosen one by one, by these criteria in order:
 *
 * <ol>
 *   <li>For all but the last relay: policy lets this node's data pass through the member.
 *   <li>No other relay is in its site, so that the loss of a site leaves a relay.
 *   <li>It is near. A current relay counts with half its round-trip time, to keep the list stable.
 * </ol>
 */
final class RelaySelector {
  private static final long WATCH_NANOS = 20_000_000_000L;

  /** The pause between checks for a relay that died or is missing. */
  private static final long REPAIR_NANOS = 1_000_000_000L;

  private static final long KEEP_ALIVE_NANOS = 5_000_000_000L;

  /** Below the time for which a relay takes a stream to be open, and far below a NAT's time-out. */
  private static final long METERED_KEEP_ALIVE_NANOS = 40_000_000_000L;

  /** A reachable node receives about one ping per probe interval. */
  private static final int FEW_PINGS = 3;

  private static final int REFUTATIONS = 2;

  /** A relay across a metered link is taken only to reach this number. */
  private static final int MIN_RELAYS = 2;

  /** Shorter round trips count as equal, because their differences are noise. */
  private static final long NEAR_NANOS = 10_000_000L;

  private final MemberTable table;
  private final Supplier<RelayAdvice> advice;
  private final Map<NodeId, Long> keptAliveNanos = new TreeMap<>();
  private List<NodeId> relays = List.of();
  private boolean missesPings;
  private int pings;
  private int refutations;
  private int answers;
  private long watchNanos;
  private long repairNanos;

  RelaySelector(MemberTable table, Supplier<RelayAdvice> advice, long nowNanos) {
    this.table = table;
    this.advice = advice;
    this.watchNanos = nowNanos + WATCH_NANOS;
    this.repairNanos = nowNanos;
  }

  /** A ping came by datagram. One from a node that can only dial out is from the same network. */
  void onPing(NodeId from) {
    Peer peer = table.get(from);
    if (peer == null || !peer.dialsOutOnly()) {
      pings++;
    }
  }

  /** Records that this node refuted a suspicion. */
  void onRefuted() {
    refutations++;
  }

  /** A probe of this node was answered. */
  void onAnswer() {
    answers++;
  }

  /** Reviews the relays if that is due; true if the set of {@link #relays()} changed. */
  boolean onTick(long now) {
    boolean windowEnded = now - watchNanos >= 0;
    if (windowEnded) {
      endWindow(now);
    } else if (now - repairNanos < 0) {
      return false;
    }
    repairNanos = now + REPAIR_NANOS;
    List<NodeId> next = relays;
    if (!missesPings && !advice.get().unreachable()) {
      next = List.of();
    } else if (windowEnded || needsRepair()) {
      // An empty list would claim that peers can connect. During an outage, the old one stays.
      List<NodeId> chosen = choose(windowEnded);
      next = chosen.isEmpty() ? relays : chosen;
    }
    if (new TreeSet<>(next).equals(new TreeSet<>(relays))) {
      return false;
    }
    relays = next;
    keptAliveNanos.keySet().retainAll(relays);
    return true;
  }

  private void endWindow(long now) {
    missesPings =
        missesPings
            ? pings < 2 * FEW_PINGS
            : refutations >= REFUTATIONS && pings < FEW_PINGS && answers > pings;
    pings = 0;
    refutations = 0;
    answers = 0;
    watchNanos = now + WATCH_NANOS;
  }

  private boolean needsRepair() {
    return relays.size() < MIN_RELAYS
        || relays.stream()
            .map(table::get)
            .anyMatch(peer -> peer == null || !peer.status.usable() || peer.dialsOutOnly());
  }

  /**
   * Chooses the relays.
   *
   * @param strict true to replace a relay that is alive but did not answer its latest probe
   */
  private List<NodeId> choose(boolean strict) {
    List<Peer> candidates = new ArrayList<>();
    for (Peer peer : table.usable()) {
      boolean answered = peer.rttNanos >= 0 && peer.link.reachability().equals(Reachability.DIRECT);
      if (!peer.dialsOutOnly() && (answered || (!strict && relays.contains(peer.id)))) {
        candidates.add(peer);
      }
    }
    List<Peer> chosen = new ArrayList<>();
    while (chosen.size() < Contact.MAX_RELAYS) {
      if (chosen.size() == MIN_RELAYS) {
        candidates.removeIf(peer -> peer.metered);
      }
      Peer best = candidates.stream().min(preference(chosen)).orElse(null);
      if (best == null) {
        break;
      }
      candidates.remove(best);
      chosen.add(best);
    }
    return chosen.stream().map(peer -> peer.id).toList();
  }

  private Comparator<Peer> preference(List<Peer> chosen) {
    Set<NodeId> restricted =
        chosen.size() < MIN_RELAYS ? advice.get().restricted() : new TreeSet<>();
    return Comparator.comparing((Peer peer) -> restricted.contains(peer.id))
        .thenComparing(peer -> chosen.stream().anyMatch(other -> peer.isIn(other.site())))
        .thenComparingLong(this::distanceNanos)
        .thenComparing(peer -> peer.id);
  }

  private long distanceNanos(Peer peer) {
    long nanos = Math.max(peer.rttNanos, NEAR_NANOS);
    return relays.contains(peer.id) ? nanos / 2 : nanos;
  }

  /** Returns the relays to which a keep-alive is due, and schedules their next ones. */
  List<NodeId> takeKeepAlives(long now) {
    if (relays.isEmpty()) {
      return List.of();
    }
    List<NodeId> due = new ArrayList<>();
    for (NodeId relay : relays) {
      Long last = keptAliveNanos.get(relay);
      if (last == null || now - last >= keepAliveNanos(relay)) {
        keptAliveNanos.put(relay, now);
        due.add(relay);
      }
    }
    return Collections.unmodifiableList(due);
  }

  private long keepAliveNanos(NodeId relay) {
    Peer peer = table.get(relay);
    return peer != null && peer.metered ? METERED_KEEP_ALIVE_NANOS : KEEP_ALIVE_NANOS;
  }

  /** Sends the next keep-alive to a relay at once, because its stream has ended. */
  void onStreamLost(NodeId relay) {
    keptAliveNanos.remove(relay);
  }

  List<NodeId> relays() {
    return relays;
  }

  long nextDeadlineNanos() {
    return relays.isEmpty() ? watchNanos : Math.min(watchNanos, repairNanos);
  }
}
