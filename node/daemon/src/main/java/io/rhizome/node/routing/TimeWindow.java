// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.routing;

import java.time.Duration;
import java.time.LocalTime;

/**
 * A daily time window in UTC, which may span midnight.
 *
 * @param start inclusive
 * @param length a day or more means always
 */
record TimeWindow(LocalTime start, Duration length) {
  private static final Duration DAY = Duration.ofDays(1);

  boolean contains(LocalTime now) {
    Duration since = Duration.between(start, now);
    return (since.isNegative() ? since.plus(DAY) : since).compareTo(length) < 0;
  }
}
