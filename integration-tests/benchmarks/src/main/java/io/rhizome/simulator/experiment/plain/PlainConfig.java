// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.plain;

/**
 * The settings of plain SWIM.
 *
 * @param probeIntervalMillis the time between probes; an unanswered probe fails after this time
 * @param probeTimeoutMillis the wait before indirect probes and a stream probe are sent
 * @param indirectProbes the number of members asked to probe indirectly
 * @param suspicionMultiplier the suspicion timeout, in units of log10(members) probe intervals
 * @param gossipIntervalMillis the time between gossip rounds
 * @param gossipFanout the number of recipients per round
 * @param retransmitMultiplier the transmissions of an update per member, in units of log10(members)
 * @param syncIntervalMillis the time between full state exchanges with a random member
 */
public record PlainConfig(
    long probeIntervalMillis,
    long probeTimeoutMillis,
    int indirectProbes,
    int suspicionMultiplier,
    long gossipIntervalMillis,
    int gossipFanout,
    int retransmitMultiplier,
    long syncIntervalMillis) {
  private static final long NANOS_PER_MILLI = 1_000_000;

  /** Returns the baseline of the Lifeguard evaluation: alpha = 5, otherwise LAN defaults. */
  public static PlainConfig baseline() {
    return new PlainConfig(1_000, 500, 3, 5, 200, 3, 4, 30_000);
  }

  long probeIntervalNanos() {
    return probeIntervalMillis * NANOS_PER_MILLI;
  }

  long probeTimeoutNanos() {
    return probeTimeoutMillis * NANOS_PER_MILLI;
  }

  long gossipIntervalNanos() {
    return gossipIntervalMillis * NANOS_PER_MILLI;
  }

  long syncIntervalNanos() {
    return syncIntervalMillis * NANOS_PER_MILLI;
  }

  long suspicionNanos(int members) {
    double scale = StrictMath.max(1.0, StrictMath.log10(members));
    return (long) (suspicionMultiplier * scale * probeIntervalNanos());
  }

  int retransmits(int members) {
    return retransmitMultiplier * (int) StrictMath.ceil(StrictMath.log10(members + 1.0));
  }
}
