// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.swarm;

import io.rhizome.store.ChunkIndex;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * Finds the peers that hold a download up while they seem to make progress: those that claim chunks
 * and never deliver them, and those that send a trickle of bytes.
 *
 * <p>Only a verified chunk is proof. If none arrives, a peer that this node waits for is overdue
 * after the stall time plus twice the time that an honest node needs for a chunk at worst. With a
 * chunk of 1 MB, that is 35 s at 20 Mbit/s and about five minutes at 64 kbit/s. The download stops
 * counting on such a peer until it delivers a chunk. A peer of release 0.2 has to begin its chunk
 * anew, so its time doubles whenever it is overdue. Not thread-safe.
 */
final class OverduePeers {
  private static final double NANOS_PER_SECOND = 1e9;

  /** The rate that is assumed if no path is known: 64 kbit/s. */
  private static final double THIN_BYTES_PER_SECOND = 8_000;

  private static final int MAX_DOUBLINGS = 6;

  private final ChunkIndex index;
  private final Neighbourhood peers;
  private final long stallNanos;
  private long waitingSince;

  OverduePeers(ChunkIndex index, Neighbourhood peers, long stallNanos, long nowNanos) {
    this.index = index;
    this.peers = peers;
    this.stallNanos = stallNanos;
    this.waitingSince = nowNanos;
  }

  /** Records that a chunk has arrived, or that this node itself is the cause of the wait. */
  void restartWait(long nowNanos) {
    waitingSince = nowNanos;
  }

  /** True if no chunk has arrived for the stall time. */
  boolean hasWaitedLong(long nowNanos) {
    return nowNanos - waitingSince >= stallNanos;
  }

  /** Marks the peers that have become overdue, and returns them. */
  List<Neighbour> mark(long nowNanos, BitSet missing) {
    List<Neighbour> overdue = new ArrayList<>();
    for (Neighbour peer : peers.all()) {
      long waited = Math.min(nowNanos - waitingSince, nowNanos - peer.overdueAt);
      if (waited >= stallNanos && waited >= allowedNanos(peer, missing)) {
        peer.timesOverdue++;
        peer.overdueAt = nowNanos;
        overdue.add(peer);
      }
    }
    return overdue;
  }

  /** The time that a peer gets for a chunk; infinite if this node waits for none from it. */
  private double allowedNanos(Neighbour peer, BitSet missing) {
    BitSet awaited = (BitSet) peer.fetching.clone();
    if (peer.inSite || peer.openAsks > 0) {
      awaited.or(peer.have);
    }
    awaited.and(missing);
    double shortestBytes =
        awaited.stream()
            .mapToDouble(chunk -> index.chunks().get(chunk).length())
            .min()
            .orElse(Double.POSITIVE_INFINITY);
    double nanos = stallNanos + 2 * shortestBytes / worstRate(peer) * NANOS_PER_SECOND;
    return peer.sendsWholeChunks()
        ? nanos * (1 << Math.min(MAX_DOUBLINGS, peer.timesOverdue))
        : nanos;
  }

  /** The rate at which a chunk enters this site at worst, over the best link that may be used. */
  private double worstRate(Neighbour peer) {
    return peers.all().stream()
        .filter(other -> !other.inSite && other.serves())
        .filter(other -> peer.inSite || other.peer.price() <= peer.peer.price())
        .map(other -> other.path.window)
        .mapToDouble(path -> Math.max(path.leastRate(), path.rate() / ChunkChoice.SITE_CHUNKS))
        .filter(rate -> rate > 0)
        .max()
        .orElse(THIN_BYTES_PER_SECOND);
  }
}
