// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.identity;

import io.rhizome.node.keys.Renewals;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Chooses among the renewals of a certificate without trusting the clock. The renewal without a
 * period is shown while peers dispute the clock, and after a jump that leaves the current period,
 * until they have had time to dispute it. A state machine without clock or IO. Not thread-safe.
 */
final class RenewalSelector {
  /** Covers two exchanges of reports, in which peers compare their clocks. */
  static final long DOUBT_NANOS = TimeUnit.MINUTES.toNanos(3);

  private final Renewals renewals;
  private X509Certificate period;
  private Instant chosenAt;
  private final X509Certificate timeless;
  private OptionalLong jumpedNanos = OptionalLong.empty();

  RenewalSelector(Renewals renewals, Instant now) {
    this.renewals = renewals;
    timeless = renewals.timeless();
    chosenAt = now;
    period = renewals.at(now);
  }

  /** Returns whether {@link #choose} returned this because it doubts the clock. */
  boolean isTimeless(X509Certificate chosen) {
    return chosen.equals(timeless);
  }

  X509Certificate choose(Instant now, long nowNanos, boolean disputed) {
    if (now.isBefore(period.getNotBefore().toInstant())
        || now.isAfter(period.getNotAfter().toInstant())) {
      jumpedNanos = OptionalLong.of(nowNanos);
    }
    if (Duration.between(chosenAt, now).abs().toDays() > 0) {
      period = renewals.at(now);
      chosenAt = now;
    }
    boolean jumped = jumpedNanos.isPresent() && nowNanos - jumpedNanos.getAsLong() < DOUBT_NANOS;
    return disputed || jumped ? timeless : period;
  }
}
