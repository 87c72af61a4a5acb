// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.gossip;

import io.rhizome.gossip.Backoff;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Decides when to exchange with which peer: with a partner that is new or has restarted, and with
 * the audience after a change. A failed exchange is repeated while the peer is usable. Nothing else
 * is ever due. Thread-safe.
 */
public final class ExchangeSchedule {
  private static final int MAX_RUNNING = 256;
  private static final Backoff PAUSE_NANOS =
      new Backoff(TimeUnit.SECONDS.toNanos(1), TimeUnit.SECONDS.toNanos(60));

  private final Map<NodeId, Attempt> owed = new TreeMap<>();
  private final Map<NodeId, Attempt> running = new TreeMap<>();

  /** The present partners, each with the number of its start. */
  private Map<NodeId, Long> partners = Map.of();

  private Predicate<NodeId> usable = node -> false;

  private record Attempt(long dueNanos, long pauseNanos) {}

  /** Takes the present partners, and returns those that are new or have restarted. */
  public synchronized List<NodeId> onView(long nowNanos, MembershipView view, Set<NodeId> present) {
    List<NodeId> met = new ArrayList<>();
    usable = node -> view.member(node).filter(member -> member.status().usable()).isPresent();
    owed.keySet().removeIf(node -> view.member(node).isEmpty());
    Map<NodeId, Long> now = new TreeMap<>();
    for (NodeId partner : present) {
      long start = view.member(partner).orElseThrow().incarnation() >>> Integer.SIZE;
      now.put(partner, start);
      if (!Objects.equals(partners.get(partner), start)) {
        owe(partner, nowNanos);
        met.add(partner);
      }
    }
    partners = now;
    return met;
  }

  /** Makes an exchange due at a time, unless it is due earlier. */
  public synchronized void owe(NodeId peer, long dueNanos) {
    owed.merge(
        peer, new Attempt(dueNanos, 0), (was, next) -> was.dueNanos() - dueNanos < 0 ? was : next);
  }

  /** Notes that a peer has found its state equal to this node's. */
  public synchronized void onAgreed(NodeId peer) {
    owed.remove(peer);
  }

  public synchronized boolean hasWork() {
    return owed.keySet().stream().anyMatch(usable);
  }

  /** Returns the peers to call now. Report the end of each to {@link #onEnd}. */
  public synchronized List<NodeId> takeDue(long nowNanos) {
    List<NodeId> due =
        owed.entrySet().stream()
            .filter(each -> nowNanos - each.getValue().dueNanos() >= 0)
            .map(Map.Entry::getKey)
            .filter(peer -> usable.test(peer) && !running.containsKey(peer))
            .limit(MAX_RUNNING - running.size())
            .toList();
    due.forEach(peer -> running.put(peer, Objects.requireNonNull(owed.remove(peer))));
    return due;
  }

  public synchronized void onEnd(long nowNanos, NodeId peer, boolean failed) {
    Attempt ended = running.remove(peer);
    if (failed && ended != null) {
      long pauseNanos = PAUSE_NANOS.next(ended.pauseNanos());
      owed.putIfAbsent(peer, new Attempt(nowNanos + pauseNanos, pauseNanos));
    }
  }
}
