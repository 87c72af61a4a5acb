// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.graph;

/**
 * A link between two sites, which carries both directions for one period.
 *
 * @param one the position of a site in {@link Graph#names}, as is {@code other}
 * @param fromNanos its start after the warm-up. A link that exists at 0 also exists before.
 * @param untilNanos its end, or {@link #FOR_EVER}
 */
public record Link(int one, int other, long fromNanos, long untilNanos, Quality quality) {
  public static final long FOR_EVER = Long.MAX_VALUE;

  /**
   * The properties of a link.
   *
   * @param rttNanos 0 for the round trip that the scenario's latencies give
   * @param bitsPerSecond 0 if only the bandwidths of its sites limit it
   * @param loss the share of packets that it loses in each direction
   */
  public record Quality(long rttNanos, long bitsPerSecond, double loss) {
    public static final Quality DEFAULT = new Quality(0, 0, 0);
  }

  /** True if the link exists this long after the warm-up. */
  public boolean existsAt(long nanos) {
    long time = Math.max(0, nanos);
    return fromNanos <= time && time < untilNanos;
  }
}
