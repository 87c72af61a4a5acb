// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip;

import java.util.List;

/**
 * The incarnation of this node, which only grows. A refutation raises it by one, so that it
 * outlives an accusation. A record of this node that another process signed raises its boot epoch:
 * this happens once after the epoch's file was lost or restored, and again and again while another
 * process runs with the same key. Each change is announced to the mesh.
 */
final class OwnIncarnation {
  /** Two processes with one key outrank each other for ever; they shall do so slowly. */
  private static final long EPOCH_PAUSE_NANOS = 5_000_000_000L;

  /** Between refutations that nobody asked for. */
  private static final long UNHEARD_NANOS = 3_000_000_000L;

  private final OwnRecords own;
  private final RecordVerifier verifier;
  private final long probeIntervalNanos;
  private final Announcer announcer;
  private long lastOutlivedNanos;
  private long lastRaisedNanos;
  private int timesRaised;

  /** Passes new records of this node on to the mesh, in a hurry. */
  @FunctionalInterface
  interface Announcer {
    void announce(long nowNanos, List<SignedRecord> records);
  }

  OwnIncarnation(
      long nowNanos,
      OwnRecords own,
      RecordVerifier verifier,
      long probeIntervalNanos,
      Announcer announcer) {
    this.own = own;
    this.verifier = verifier;
    this.probeIntervalNanos = probeIntervalNanos;
    this.announcer = announcer;
    this.lastOutlivedNanos = nowNanos - probeIntervalNanos;
    this.lastRaisedNanos = nowNanos - EPOCH_PAUSE_NANOS;
  }

  /**
   * Whether an accusation may be refuted now. Each refutation costs every member a verification, so
   * an accuser in a hurry is answered no faster.
   */
  boolean mayRefute(long nowNanos) {
    return nowNanos - lastOutlivedNanos >= probeIntervalNanos;
  }

  /** Outlives all accusations of the current incarnation. */
  void outlive(long nowNanos, SwimOutput out) {
    lastOutlivedNanos = nowNanos;
    announcer.announce(nowNanos, List.of(own.outlive(own.incarnation())));
    out.happened(new SwimEvent.Refuted(own.incarnation()));
  }

  /** Outlives accusations that may be on their way, while no member answers this node. */
  void outliveUnheard(long nowNanos, SwimOutput out) {
    if (nowNanos - lastOutlivedNanos >= UNHEARD_NANOS) {
      outlive(nowNanos, out);
    }
  }

  /**
   * Begins a higher boot epoch if another process signed this record of this node.
   *
   * @return whether it did
   */
  boolean outrank(long nowNanos, SignedRecord record, SwimOutput out) {
    if (nowNanos - lastRaisedNanos < EPOCH_PAUSE_NANOS
        || !own.isForeign(record)
        || !verifier.isGenuine(record)) {
      return false;
    }
    lastRaisedNanos = nowNanos;
    timesRaised++;
    announcer.announce(nowNanos, own.startEpochAbove(record.epoch()));
    out.happened(new SwimEvent.EpochRaised(own.epoch(), timesRaised));
    return true;
  }
}
