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
 * counting on such a peer until it delivers a chunk.
 *
 * <p>A node of the site could still set the pace, with one chunk just before each limit. So the
 * time for which the site keeps this node from the uplink adds up, and a chunk takes only its own
 * allowance off that sum. The same limit applies to the sum. Not thread-safe.
 */
final class OverduePeers {
  private static final double NANOS_PER_SECOND = 1e9;

  /** The rate that is assumed if no path is known: 64 kbit/s. */
  private static final double THIN_BYTES_PER_SECOND = 8_000;

  private final ChunkIndex index;
  private final Neighbourhood peers;
  private final long stallNanos;
  private final long siteStallNanos;
  private long waitingSince;
  private long markedAt;

  /** The time for which the site has held this node back, less the allowances of its chunks. */
  private double heldNanos;

  OverduePeers(ChunkIndex index, Neighbourhood peers, long stallNanos, long nowNanos) {
    this.index = index;
    this.peers = peers;
    this.stallNanos = stallNanos;
    this.siteStallNanos = stallNanos / ChunkChoice.haste(index);
    this.waitingSince = nowNanos;
    this.markedAt = nowNanos;
  }

  /** Records that a chunk has arrived. */
  void onChunk(long nowNanos, int bytes) {
    waitingSince = nowNanos;
    if (heldNanos > 0) {
      heldNanos = Math.max(0, heldNanos - transferNanos(bytes, Double.POSITIVE_INFINITY));
    }
  }

  /** Records that this node itself is the cause of the wait. */
  void restartWait(long nowNanos) {
    waitingSince = nowNanos;
    heldNanos = 0;
  }

  /** True if no chunk has arrived for the stall time. */
  boolean hasWaitedLong(long nowNanos) {
    return nowNanos - waitingSince >= stallNanos;
  }

  /** Marks the peers that have become overdue, and returns them. */
  List<Neighbour> mark(long nowNanos, BitSet missing) {
    heldNanos += isHeldBySite(missing) ? nowNanos - markedAt : 0;
    markedAt = nowNanos;
    List<Neighbour> overdue = new ArrayList<>();
    for (Neighbour peer : peers.all()) {
      double waited = Math.min(nowNanos - waitingSince, nowNanos - peer.overdueAt);
      if (peer.inSite && peer.isReliable()) {
        waited = Math.max(waited, heldNanos);
      }
      if (waited >= stallNanos(peer) && waited >= allowedNanos(peer, missing)) {
        peer.overdue = true;
        peer.overdueAt = nowNanos;
        overdue.add(peer);
      }
    }
    if (overdue.stream().anyMatch(peer -> peer.inSite)) {
      heldNanos = 0;
    }
    return overdue;
  }

  /**
   * True if nothing is requested from outside, although it offers a chunk that the site promises.
   */
  private boolean isHeldBySite(BitSet missing) {
    BitSet promised = new BitSet();
    BitSet offered = new BitSet();
    for (Neighbour peer : peers.all()) {
      if (!peer.inSite && peer.owesRanges()) {
        return false;
      }
      if (peer.isReliable() && peer.inSite) {
        promised.or(peer.have);
        promised.or(peer.fetching);
      } else if (peer.isReliable()) {
        offered.or(peer.have);
      }
    }
    promised.and(missing);
    return promised.intersects(offered);
  }

  private long stallNanos(Neighbour peer) {
    return peer.inSite ? siteStallNanos : stallNanos;
  }

  /** The time that a peer gets for a chunk; infinite if this node waits for none from it. */
  private double allowedNanos(Neighbour peer, BitSet missing) {
    BitSet awaited = (BitSet) peer.fetching.clone();
    if (peer.inSite || peer.openAsks > 0) {
      awaited.or(peer.have);
    }
    if (peer.onWay && peer.state == Neighbour.State.FETCHING) {
      awaited.or(missing);
    }
    awaited.and(missing);
    double shortestBytes =
        awaited.stream()
            .mapToDouble(chunk -> index.chunks().get(chunk).length())
            .min()
            .orElse(Double.POSITIVE_INFINITY);
    double maxPrice = peer.inSite ? Double.POSITIVE_INFINITY : peer.peer.price();
    return stallNanos(peer) + transferNanos(shortestBytes, maxPrice);
  }

  /** The allowance of a chunk: twice the time that an honest node needs for it at worst. */
  private double transferNanos(double bytes, double maxPrice) {
    return 2 * bytes / worstRate(maxPrice) * NANOS_PER_SECOND;
  }

  /** The rate at which a chunk enters this site at worst, over the best link up to a price. */
  private double worstRate(double maxPrice) {
    return peers.all().stream()
        .filter(other -> !other.inSite && other.serves())
        .filter(other -> other.peer.price() <= maxPrice)
        .map(other -> other.path.window)
        .mapToDouble(path -> Math.max(path.leastRate(), path.rate() / ChunkChoice.SITE_CHUNKS))
        .filter(rate -> rate > 0)
        .max()
        .orElse(THIN_BYTES_PER_SECOND);
  }
}
