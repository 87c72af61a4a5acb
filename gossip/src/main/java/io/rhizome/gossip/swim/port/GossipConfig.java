// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.port;

/**
 * Timing and limits of failure detection and dissemination.
 *
 * @param probeIntervalMillis one member is probed per interval; an unanswered probe ends with it
 * @param probeTimeoutMillis the wait before indirect probes; below {@code probeIntervalMillis}
 * @param indirectProbes the number of members asked to probe indirectly
 * @param suspicionMultiplier a suspect has this times log10(members) probe intervals to refute
 * @param gossipIntervalMillis the interval between dissemination rounds
 * @param gossipFanout the number of recipients per round
 * @param announceIntervalMillis the interval between dedicated announcement packets, which are sent
 *     if very few or very many record ids are pending; ids are also piggybacked on probes
 * @param retransmitMultiplier each member sends an update this times log10(members) times
 * @param syncIntervalMillis the anti-entropy interval in a small mesh
 * @param deadProbeIntervalMillis the interval between pings to dead members, which detect a healed
 *     partition
 * @param forgetAfterMillis the time that dead and departed members stay in the view
 * @param joinBackoffMinMillis the first delay between join attempts of an isolated node
 * @param joinBackoffMaxMillis the longest such delay, and the interval at which a joined node
 *     contacts seeds that are not members
 * @param maxMembers the maximum number of members, excluding this node
 * @param lifeguard settings that limit false suspicions by slow members
 */
public record GossipConfig(
    long probeIntervalMillis,
    long probeTimeoutMillis,
    int indirectProbes,
    int suspicionMultiplier,
    long gossipIntervalMillis,
    int gossipFanout,
    long announceIntervalMillis,
    int retransmitMultiplier,
    long syncIntervalMillis,
    long deadProbeIntervalMillis,
    long forgetAfterMillis,
    long joinBackoffMinMillis,
    long joinBackoffMaxMillis,
    int maxMembers,
    Lifeguard lifeguard) {
  /**
   * The parameters S, K and beta of A. Dadgar, J. Phillips, J. Currey, "Lifeguard: Local Health
   * Awareness for More Accurate Failure Detection", DSN-W 2018.
   *
   * @param worstHealth a slow node multiplies its probe times by up to this plus 1; 0 for plain
   *     SWIM
   * @param confirmations the confirmations that reduce the suspicion time-out to that of plain
   *     SWIM; 0 for plain SWIM
   * @param unconfirmedFactor the time-out multiplier for an unconfirmed suspicion; 1 for plain SWIM
   */
  public record Lifeguard(int worstHealth, int confirmations, int unconfirmedFactor) {
    /** The values from the paper. */
    public static final Lifeguard ON = new Lifeguard(8, 3, 6);

    public Lifeguard {
      if (worstHealth < 0 || confirmations < 0) {
        throw new IllegalArgumentException(
            "worstHealth and confirmations must be 0 or more: %d, %d"
                .formatted(worstHealth, confirmations));
      }
      atLeastOne("unconfirmedFactor", unconfirmedFactor);
    }
  }

  private static final long NANOS_PER_MILLI = 1_000_000;
  private static final int FEW_MEMBERS = 128;

  public GossipConfig {
    atLeastOne("probeTimeoutMillis", probeTimeoutMillis);
    atLeastOne("suspicionMultiplier", suspicionMultiplier);
    atLeastOne("gossipIntervalMillis", gossipIntervalMillis);
    atLeastOne("gossipFanout", gossipFanout);
    atLeastOne("announceIntervalMillis", announceIntervalMillis);
    atLeastOne("retransmitMultiplier", retransmitMultiplier);
    atLeastOne("syncIntervalMillis", syncIntervalMillis);
    atLeastOne("deadProbeIntervalMillis", deadProbeIntervalMillis);
    atLeastOne("forgetAfterMillis", forgetAfterMillis);
    atLeastOne("joinBackoffMinMillis", joinBackoffMinMillis);
    atLeastOne("maxMembers", maxMembers);
    if (indirectProbes < 0) {
      throw new IllegalArgumentException("indirectProbes must be 0 or more: " + indirectProbes);
    }
    if (probeTimeoutMillis >= probeIntervalMillis) {
      throw new IllegalArgumentException(
          "probeTimeoutMillis (%d) must be below probeIntervalMillis (%d)"
              .formatted(probeTimeoutMillis, probeIntervalMillis));
    }
    if (joinBackoffMaxMillis < joinBackoffMinMillis) {
      throw new IllegalArgumentException(
          "joinBackoffMaxMillis (%d) must not be below joinBackoffMinMillis (%d)"
              .formatted(joinBackoffMaxMillis, joinBackoffMinMillis));
    }
  }

  /** Settings for a local network of up to about a thousand members. */
  public static GossipConfig defaults() {
    return new GossipConfig(
        1_000,
        500,
        3,
        4,
        200,
        3,
        500,
        4,
        10_000,
        5_000,
        600_000,
        1_000,
        30_000,
        8_192,
        Lifeguard.ON);
  }

  public long probeIntervalNanos() {
    return probeIntervalMillis * NANOS_PER_MILLI;
  }

  public long probeTimeoutNanos() {
    return probeTimeoutMillis * NANOS_PER_MILLI;
  }

  public long gossipIntervalNanos() {
    return gossipIntervalMillis * NANOS_PER_MILLI;
  }

  public long announceIntervalNanos() {
    return announceIntervalMillis * NANOS_PER_MILLI;
  }

  /**
   * Returns the anti-entropy interval. Above {@value #FEW_MEMBERS} members, each doubling adds one
   * base interval, because exchanges get larger.
   */
  public long syncNanos(int members) {
    int doublings = Integer.SIZE - Integer.numberOfLeadingZeros((members - 1) / FEW_MEMBERS);
    return syncIntervalMillis * NANOS_PER_MILLI * (1 + doublings);
  }

  public long deadProbeIntervalNanos() {
    return deadProbeIntervalMillis * NANOS_PER_MILLI;
  }

  public long forgetAfterNanos() {
    return forgetAfterMillis * NANOS_PER_MILLI;
  }

  public long joinBackoffMinNanos() {
    return joinBackoffMinMillis * NANOS_PER_MILLI;
  }

  public long joinBackoffMaxNanos() {
    return joinBackoffMaxMillis * NANOS_PER_MILLI;
  }

  /** Returns the time-out of a fully confirmed suspicion. */
  public long suspicionNanos(int members) {
    double scale = StrictMath.max(1.0, StrictMath.log10(StrictMath.max(1, members)));
    return (long) (suspicionMultiplier * scale * probeIntervalNanos());
  }

  /** Returns the number of times that each member sends an update. */
  public int retransmits(int members) {
    return retransmitMultiplier * (int) StrictMath.ceil(StrictMath.log10(members + 1.0));
  }

  private static void atLeastOne(String field, long value) {
    if (value < 1) {
      throw new IllegalArgumentException(field + " must be at least 1: " + value);
    }
  }
}
