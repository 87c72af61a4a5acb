// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.access;

import io.rhizome.node.policy.access.AccessException.Reason;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Rules for stale policy. Requests are rejected above a configured age, and the age is reported to
 * clients from {@link #REPORTED_FROM_NANOS} on.
 */
final class PolicyAge {
  /** The minimum age that is reported to clients. */
  static final long REPORTED_FROM_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final String UNKNOWN = "unknown";

  private PolicyAge() {}

  /**
   * Throws if the policy is older than the limit.
   *
   * @param ageNanos {@link Long#MAX_VALUE} if the policy was never confirmed, which exceeds every
   *     limit
   * @param maxNanos {@link Long#MAX_VALUE} for no limit
   */
  static void require(long ageNanos, long maxNanos, String model) throws AccessException {
    if (maxNanos == Long.MAX_VALUE || ageNanos <= maxNanos) {
      return;
    }
    String age =
        ageNanos == Long.MAX_VALUE ? "has not been confirmed since it started" : seconds(ageNanos);
    throw new AccessException(
        Reason.STALE_POLICY,
        "policy at this node %s; '%s' may be served with policy of at most %d ms"
            .formatted(age, model, TimeUnit.NANOSECONDS.toMillis(maxNanos)));
  }

  private static String seconds(long ageNanos) {
    return "is " + TimeUnit.NANOSECONDS.toSeconds(ageNanos) + " s old: no majority is in reach";
  }

  /** Formats the age for clients: seconds or {@code unknown}; empty if it is about as expected. */
  static Optional<String> headerValue(long ageNanos, long expectedNanos) {
    if (ageNanos == Long.MAX_VALUE) {
      return Optional.of(UNKNOWN);
    }
    return ageNanos - expectedNanos < REPORTED_FROM_NANOS
        ? Optional.empty()
        : Optional.of(Long.toString(TimeUnit.NANOSECONDS.toSeconds(ageNanos)));
  }
}
