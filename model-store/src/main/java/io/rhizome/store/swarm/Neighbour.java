// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.swarm;

import io.rhizome.gossip.NodeId;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * What a download knows of one peer.
 *
 * <pre>
 * state      meaning                                  left on
 * KNOWN      it has not been contacted                being chosen, or its own call
 * CONTACTED  its first offer is awaited               an offer or a failure
 * IDLE       it is no part of the swarm               its own call, or its advertisement
 * FETCHING   it has some chunks, and gets more        an offer or a failure
 * COMPLETE   it has all chunks                        an offer or a failure
 * BUSY       it has all chunks, but serves others     a later offer
 * LOST       it did not answer                        a later offer
 * </pre>
 */
final class Neighbour {
  enum State {
    KNOWN,
    CONTACTED,
    IDLE,
    FETCHING,
    COMPLETE,
    BUSY,
    LOST
  }

  /** The number of failures after which others stop counting on the peer. */
  private static final int UNRELIABLE_FAILURES = 2;

  /** Short enough that the drift between two clocks stays far below the target delay. */
  private static final long CLOCK_PERIOD_NANOS = 60_000_000_000L;

  /** The least difference between its clock at an answer and this node's at the request. */
  private final RecentMinimum clockOffset;

  final boolean inSite;
  final SwarmPath path;

  /** True if it is in another site, from which the file spreads. */
  final boolean atOrigin;

  SwarmPeer peer;
  State state = State.KNOWN;

  /** True if the membership lists it, and false if only other peers do. */
  boolean listed;

  /** True if the way to a holder passes it. */
  boolean onWay;

  /** True while a relay on the way to it supplies the file in its place. */
  boolean replaced;

  BitSet have = new BitSet();
  BitSet fetching = new BitSet();
  BitSet exported = new BitSet();
  long progress;

  /** The time at which its own download last made progress. */
  long advancedAt;

  /** The time at which it last sent bytes to this node, or got its only open request. */
  long heardAt;

  int openAsks;
  int failures;
  int refusals;

  /** True if it has been {@linkplain OverduePeers overdue} since its last chunk. */
  boolean overdue;

  long overdueAt;
  long restUntil;
  boolean requestsWait;

  /** The time of the last holdings that it was sent, and the change that they included. */
  long toldAt;

  long toldChange;
  DownloadStep.@Nullable Tell openTell;
  int unansweredTells;

  Neighbour(SwarmPeer peer, boolean inSite, boolean atOrigin, SwarmPath path, long nowNanos) {
    this.peer = peer;
    this.inSite = inSite;
    this.atOrigin = atOrigin;
    this.path = path;
    this.clockOffset = new RecentMinimum(CLOCK_PERIOD_NANOS, nowNanos);
    this.advancedAt = nowNanos;
    this.restUntil = nowNanos;
    this.overdueAt = nowNanos;
    this.toldAt = nowNanos;
  }

  NodeId id() {
    return peer.id();
  }

  /** Returns how much longer than usual a request took until the peer answered it. */
  long requestDelay(long sentAt, Arrival arrival) {
    if (arrival.peerNanos() == 0) {
      return 0;
    }
    long offset = arrival.peerNanos() - sentAt;
    clockOffset.add(arrival.arrivedAt(), offset);
    return Math.max(0, offset - clockOffset.get());
  }

  /** True if it has open requests, or a chunk whose further ranges will be asked of it. */
  boolean owesRanges() {
    return openAsks > 0 || (path.turn != null && path.turn.peer().equals(this));
  }

  /** True if it serves the chunks in {@link #have}. */
  boolean serves() {
    return !replaced && (state == State.FETCHING || state == State.COMPLETE || state == State.IDLE);
  }

  /** True if a chunk that it has need not be fetched from a worse place. */
  boolean isReliable() {
    return serves() && !hasFailed();
  }

  /** True if it has failed repeatedly, or is overdue. */
  boolean hasFailed() {
    return failures >= UNRELIABLE_FAILURES || overdue;
  }

  /** True if it takes one of the limited places among the peers that this node talks to. */
  boolean isEngaged() {
    return state == State.CONTACTED || (isReliable() && state != State.IDLE);
  }
}
