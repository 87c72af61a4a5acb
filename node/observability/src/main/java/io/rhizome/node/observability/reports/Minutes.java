// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports;

import java.util.concurrent.TimeUnit;

/** Minutes and hours, counted from the epoch. */
public final class Minutes {
  public static final long MILLIS = TimeUnit.MINUTES.toMillis(1);
  public static final int PER_HOUR = 60;

  /** The length of the history: a week. */
  public static final int KEPT = 7 * 24 * PER_HOUR;

  private Minutes() {}

  /** Returns the minute that contains a time. */
  public static long of(long epochMillis) {
    return Math.floorDiv(epochMillis, MILLIS);
  }

  public static long hourOf(long minute) {
    return Math.floorDiv(minute, PER_HOUR);
  }
}
