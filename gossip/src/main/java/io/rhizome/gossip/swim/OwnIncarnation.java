// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import io.rhizome.gossip.swim.members.RecordVerifier;
import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.gossip.swim.port.SwimOutput;
import io.rhizome.gossip.swim.records.OwnRecords;
import io.rhizome.gossip.swim.records.SignedRecord;
import java.util.List;

/**
 * Manages this node's incarnation, which only increases. A refutation increments it. A record of
 * this node signed by another process raises the boot epoch. That happens once after the epoch file
 * is lost or restored, and repeatedly while another process runs with the same key. Each change is
 * announced to the mesh.
 */
final class OwnIncarnation {
  /** Slows down two processes with the same key, which outrank each other endlessly. */
  private static final long EPOCH_PAUSE_NANOS = 5_000_000_000L;

  /** Minimum interval between pre-emptive refutations. */
  private static final long PREEMPTIVE_INTERVAL_NANOS = 3_000_000_000L;

  private final OwnRecords own;
  private final RecordVerifier verifier;
  private final long probeIntervalNanos;
  private final Announcer announcer;
  private long lastRefutedNanos;
  private long lastRaisedNanos;
  private int timesRaised;

  /** Gossips new records of this node immediately. */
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
    this.lastRefutedNanos = nowNanos - probeIntervalNanos;
    this.lastRaisedNanos = nowNanos - EPOCH_PAUSE_NANOS;
  }

  /**
   * True if a suspicion may be refuted now. Refutations are rate-limited, because each costs every
   * member a signature check.
   */
  boolean mayRefute(long nowNanos) {
    return nowNanos - lastRefutedNanos >= probeIntervalNanos;
  }

  /** Refutes all suspicions of the current incarnation. */
  void refuteSuspicions(long nowNanos, SwimOutput out) {
    lastRefutedNanos = nowNanos;
    announcer.announce(nowNanos, List.of(own.raiseIncarnation(own.incarnation())));
    out.onEvent(new SwimEvent.Refuted(own.incarnation()));
  }

  /** Refutes suspicions pre-emptively while no member answers this node. */
  void refutePreemptively(long nowNanos, SwimOutput out) {
    if (nowNanos - lastRefutedNanos >= PREEMPTIVE_INTERVAL_NANOS) {
      refuteSuspicions(nowNanos, out);
    }
  }

  /**
   * Raises the boot epoch if another process signed this record of this node.
   *
   * @return true if the epoch was raised
   */
  boolean raiseEpochIfForeign(long nowNanos, SignedRecord record, SwimOutput out) {
    if (nowNanos - lastRaisedNanos < EPOCH_PAUSE_NANOS
        || !own.isForeign(record)
        || !verifier.isGenuine(record)) {
      return false;
    }
    lastRaisedNanos = nowNanos;
    timesRaised++;
    announcer.announce(nowNanos, own.startEpochAbove(record.epoch()));
    out.onEvent(new SwimEvent.EpochRaised(own.epoch(), timesRaised));
    return true;
  }
}
