// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import io.rhizome.node.mesh.link.LinkProfile;
import java.util.concurrent.TimeUnit;

/**
 * Decides when one link is probed: every two minutes while it is wide, and every half hour while it
 * is thin. A changed round trip, or samples that contradict the verdict, bring the probe forward.
 * Not thread-safe.
 */
final class LinkProbeSchedule {
  /** The most probes in a row that doubt may bring forward. */
  private static final int MAX_REPEATS = 5;

  private static final long MIN_RTT_CHANGE_NANOS = TimeUnit.MILLISECONDS.toNanos(30);

  /** The seconds between probes: in doubt, after the round trip has changed, and otherwise. */
  private record Pace(long inDoubt, long changed, long steady) {}

  private static final Pace WIDE = new Pace(2, 15, 120);
  private static final Pace THIN = new Pace(40, 600, 1_800);

  private boolean probed;
  private long probedNanos;
  private long rttNanos;
  private int repeats;
  private long use;
  private long useAtProbe;

  /** Takes a count that grows while the link is in use. */
  void onUse(long count) {
    use = count;
  }

  /** True if the link was used since the last probe. */
  boolean wasUsed() {
    return use != useAtProbe;
  }

  /** Returns whether a probe is due, and if so assumes that it is sent. */
  boolean takeTurn(long nowNanos, LinkProfile link, boolean inDoubt) {
    Pace pace = link.thin() ? THIN : WIDE;
    boolean repeat = inDoubt && repeats < MAX_REPEATS;
    long seconds = repeat ? pace.inDoubt() : hasChanged(link) ? pace.changed() : pace.steady();
    if (probed && nowNanos - probedNanos < TimeUnit.SECONDS.toNanos(seconds)) {
      return false;
    }
    probed = true;
    useAtProbe = use;
    probedNanos = nowNanos;
    rttNanos = link.rttNanos();
    repeats = repeat ? repeats + 1 : 0;
    return true;
  }

  private boolean hasChanged(LinkProfile link) {
    long change = Math.abs(link.rttNanos() - rttNanos);
    return change > MIN_RTT_CHANGE_NANOS && change > Math.min(rttNanos, link.rttNanos()) / 2;
  }
}
