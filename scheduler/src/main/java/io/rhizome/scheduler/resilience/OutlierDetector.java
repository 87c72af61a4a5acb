// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.resilience;

import io.rhizome.gossip.Backoff;
import io.rhizome.gossip.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Ejects peers after consecutive failures, like Envoy's outlier detection. An ejected peer is
 * readmitted when it answers a load probe, so no request is risked to test it. It judges holders,
 * and not paths: a connection failure arrives here only after the call has tried its other paths.
 *
 * <pre>
 * state    event                                                        next
 * HEALTHY  {@value #FAILURES} consecutive failures or one connection failure,
 *          and fewer than max(1, peers / 10) are ejected                EJECTED
 * EJECTED  reply to a load probe                                        ON TRIAL
 * EJECTED  response to a request                                        HEALTHY
 * ON TRIAL failure, subject to the same ejection limit                  EJECTED
 * ON TRIAL response to a request                                        HEALTHY
 * </pre>
 *
 * <p>A rejection counts as a response, because an overloaded node is not faulty. {@link
 * #dueForAsking} schedules load probes with exponential back-off ({@link #ASK_NANOS}). The back-off
 * continues if a peer fails on trial, since a node can answer probes while its executor hangs.
 *
 * <p>Thread-safe.
 */
public final class OutlierDetector {
  private static final int FAILURES = 3;
  private static final int SHARE = 10;
  private static final Backoff ASK_NANOS = new Backoff(250_000_000L, 4_000_000_000L);

  private final SortedMap<NodeId, Peer> failing = new TreeMap<>();
  private long ejections;
  private int ejected;

  private static final class Peer {
    int failures;
    boolean isEjected;
    long askNanos;
    long pauseNanos;
  }

  /** Records a response or rejection from a peer. */
  public synchronized void onAnswer(NodeId peer) {
    if (failing.isEmpty()) {
      return;
    }
    Peer known = failing.remove(peer);
    if (known != null && known.isEjected) {
      ejected--;
    }
  }

  /** Records the reply to a load probe, which puts an ejected peer on trial. */
  public synchronized void onLoad(NodeId peer) {
    Peer known = failing.get(peer);
    if (known != null && known.isEjected) {
      known.isEjected = false;
      known.failures = FAILURES - 1;
      ejected--;
    }
  }

  /**
   * Records an attempt that broke or timed out.
   *
   * @param connection true for a connection failure, which ejects immediately
   * @param peers the total number of peers
   * @return true if this failure ejected the peer
   */
  public synchronized boolean onFailure(long nowNanos, NodeId peer, boolean connection, int peers) {
    Peer known = failing.computeIfAbsent(peer, id -> new Peer());
    known.failures++;
    boolean enough = connection || known.failures >= FAILURES;
    if (known.isEjected || !enough || ejected >= Math.max(1, peers / SHARE)) {
      return false;
    }
    known.isEjected = true;
    known.pauseNanos = Math.max(ASK_NANOS.first(), known.pauseNanos);
    known.askNanos = nowNanos + known.pauseNanos;
    ejected++;
    ejections++;
    return true;
  }

  /** A peer left the mesh. */
  public synchronized void forget(NodeId peer) {
    onAnswer(peer);
  }

  /** True if the peer is currently ejected. */
  public synchronized boolean isEjected(NodeId peer) {
    if (ejected == 0) {
      return false;
    }
    Peer known = failing.get(peer);
    return known != null && known.isEjected;
  }

  /** Returns the ejected peers that are due for a load probe, and schedules their next probe. */
  public synchronized List<NodeId> dueForAsking(long nowNanos) {
    List<NodeId> due = new ArrayList<>();
    failing.forEach((id, peer) -> {
      if (peer.isEjected && nowNanos - peer.askNanos >= 0) {
        due.add(id);
        peer.pauseNanos = ASK_NANOS.next(peer.pauseNanos);
        peer.askNanos = nowNanos + peer.pauseNanos;
      }
    });
    return due;
  }

  /** True if an ejected peer is due for a load probe before that time. */
  public synchronized boolean hasProbeDueBefore(long nanos) {
    return ejected > 0
        && failing.values().stream().anyMatch(peer -> peer.isEjected && peer.askNanos - nanos < 0);
  }

  /** The total number of ejections. */
  public synchronized long ejections() {
    return ejections;
  }

  /** The number of currently ejected peers. */
  public synchronized int ejected() {
    return ejected;
  }
}
