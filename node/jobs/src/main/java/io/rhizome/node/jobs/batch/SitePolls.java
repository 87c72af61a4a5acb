// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.jobs.JobTimer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Decides when this node asks the peers of its site for the state of their job stores. While its
 * store is open, it asks all of them twice a second. While it is closed, it asks only a peer that
 * has appeared, or that has asked this node. So an open store reaches all closed ones, and a site
 * of closed stores is silent. Thread-safe; does not block.
 */
final class SitePolls {
  static final Duration INTERVAL = Duration.ofMillis(500);
  static final Duration RETRY = Duration.ofSeconds(10);

  /**
   * A peer's question within this time after its answer is not returned, or two would never stop.
   */
  private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Subject site;
  private final JobTimer timer;
  private final LongSupplier nanoTime;
  private final Map<NodeId, Peer> peers = new HashMap<>();
  private boolean started;
  private boolean inRounds;

  /** The site and its store. No method blocks. */
  interface Subject {
    Set<NodeId> livePeers();

    /** Asks a peer. Yields false if it did not answer. */
    CompletableFuture<Boolean> poll(NodeId peer);

    boolean isClosed();

    /** Called when a poll has ended, and when the live peers have changed. */
    void onPeersChanged();

    /** Called with each round of an open store. */
    void onRound();
  }

  private static final class Peer {
    int polls;
    boolean retryPending;
    long endedNanos;
  }

  SitePolls(Subject site, JobTimer timer, LongSupplier nanoTime) {
    this.site = site;
    this.timer = timer;
    this.nanoTime = nanoTime;
  }

  void start() {
    synchronized (this) {
      started = true;
    }
    onMembership();
    wake();
  }

  /** Ends all polls for good. */
  synchronized void stop() {
    started = false;
    peers.clear();
  }

  /** Begins the rounds if the store is open. */
  synchronized void wake() {
    if (started && !inRounds && !site.isClosed()) {
      inRounds = true;
      timer.schedule(Duration.ZERO, this::runRound);
    }
  }

  private void runRound() {
    List<NodeId> all;
    synchronized (this) {
      inRounds = started && !site.isClosed();
      if (!inRounds) {
        return;
      }
      all = List.copyOf(peers.keySet());
      timer.schedule(INTERVAL, this::runRound);
    }
    all.forEach(this::poll);
    site.onRound();
  }

  /** Asks the peers that have appeared. */
  void onMembership() {
    List<NodeId> added;
    synchronized (this) {
      Set<NodeId> live = site.livePeers();
      if (!started || live.equals(peers.keySet())) {
        return;
      }
      peers.keySet().retainAll(live);
      added = live.stream().filter(id -> !peers.containsKey(id)).toList();
      added.forEach(id -> peers.put(id, new Peer()));
    }
    added.forEach(this::poll);
    site.onPeersChanged();
  }

  /** Asks a peer in turn, because its store may have opened. */
  void onPolledBy(NodeId id) {
    synchronized (this) {
      Peer peer = peers.get(id);
      if (inRounds
          || peer == null
          || peer.polls > 0
          || nanoTime.getAsLong() - peer.endedNanos < RECENT_NANOS) {
        return;
      }
    }
    poll(id);
  }

  private void poll(NodeId id) {
    Peer peer;
    synchronized (this) {
      peer = peers.get(id);
      if (peer == null) {
        return;
      }
      peer.polls++;
    }
    var _ = site.poll(id).thenAccept(answered -> onEnd(id, peer, answered));
  }

  private void onEnd(NodeId id, Peer peer, boolean answered) {
    synchronized (this) {
      peer.polls--;
      peer.endedNanos = nanoTime.getAsLong();
      if (!answered && !inRounds && !peer.retryPending) {
        peer.retryPending = true;
        timer.schedule(RETRY, () -> retry(id, peer));
      }
    }
    site.onPeersChanged();
  }

  private void retry(NodeId id, Peer peer) {
    synchronized (this) {
      peer.retryPending = false;
      if (!peer.equals(peers.get(id))) {
        return;
      }
    }
    poll(id);
  }
}
