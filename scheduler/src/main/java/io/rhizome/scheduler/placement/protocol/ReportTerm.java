// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement.protocol;

/** Says for how long an owner keeps a report. All periods are counted in rounds. */
public enum ReportTerm {
  /** The node reports again in the next round. */
  ROUND(1, PlacementTiming.LEASE_ROUNDS),

  /**
   * A standing report of a node that {@linkplain QuietRounds rests}. It is fresh no longer than an
   * ordinary report, because the owner can ask for a new one at little cost.
   */
  RESTING(PlacementTiming.RESTING_REPEAT_ROUNDS, PlacementTiming.LEASE_ROUNDS),

  /** A standing report across a metered link. */
  METERED(PlacementTiming.STANDING_REPEAT_ROUNDS, PlacementTiming.STANDING_FRESH_ROUNDS);

  /** The rounds after which the node repeats an unchanged report. */
  final int repeatRounds;

  /**
   * The rounds in which the report or a request for it must be answered, and for which an owner
   * counts on its copies when it unloads another.
   */
  final int freshRounds;

  ReportTerm(int repeatRounds, int freshRounds) {
    this.repeatRounds = repeatRounds;
    this.freshRounds = freshRounds;
  }

  /** The rounds for which an owner keeps the report. */
  int leaseRounds() {
    return PlacementTiming.LEASE_ROUNDS * repeatRounds;
  }

  /** True if the report lasts until the node's next one. */
  boolean isStanding() {
    return this != ROUND;
  }
}
