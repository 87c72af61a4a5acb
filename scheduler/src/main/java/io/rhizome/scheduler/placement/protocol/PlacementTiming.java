// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement.protocol;

import io.rhizome.gossip.MembershipView;

/** The timing of the placement protocol. All periods are counted in rounds. */
public final class PlacementTiming {
  /** The rounds for which a report and the intents in its answer are valid. */
  public static final int LEASE_ROUNDS = 3;

  /** The rounds that a new owner waits for missing reports. */
  static final int TAKEOVER_ROUNDS = LEASE_ROUNDS + 1;

  /**
   * The rounds for which plans must agree on an unload. A former owner's last report and the intent
   * that it caused both expire in this time.
   */
  static final int UNLOAD_ROUNDS = 2 * LEASE_ROUNDS + 1;

  /** The rounds for which plans must agree that a copy is not needed. */
  static final int SURPLUS_ROUNDS = 60;

  /** The rounds between probes of a node that did not answer as an owner. */
  static final int PROBE_ROUNDS = 5;

  /** The rounds without progress after which a load no longer counts as a copy. */
  static final int STALL_ROUNDS = 120;

  /** The rounds after which a resting node repeats its report, with new measurements. */
  static final int RESTING_REPEAT_ROUNDS = 30;

  /** The rounds after which an unchanged report is repeated across a metered link. */
  static final int STANDING_REPEAT_ROUNDS = 600;

  /**
   * The rounds in which a report across a metered link must be answered, and for which an owner
   * counts on its copies when it unloads another.
   */
  static final int STANDING_FRESH_ROUNDS = 30;

  private static final long MIN_ROUND_NANOS = 1_000_000_000;
  private static final long NANOS_PER_MEMBER = 5_000_000;

  private PlacementTiming() {}

  /**
   * The length of a round: a second, or longer so that an owner gets at most 200 reports a second.
   */
  public static long roundNanos(MembershipView membership) {
    long usable =
        membership.members().values().stream().filter(member -> member.status().usable()).count();
    return Math.max(MIN_ROUND_NANOS, usable * NANOS_PER_MEMBER);
  }
}
