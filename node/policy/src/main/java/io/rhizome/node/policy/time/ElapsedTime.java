// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.time;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A monotonic nanosecond clock that includes system sleep. On Linux {@link System#nanoTime} stops
 * during sleep, so each reading compares it with the wall clock. Setting the wall clock forward
 * looks like sleep: ages may be overestimated, but never underestimated. Thread-safe.
 */
public final class ElapsedTime implements LongSupplier {
  private static final long LEAP_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long LONGEST_SLEEP_NANOS = TimeUnit.DAYS.toNanos(3650);

  private final LongSupplier nanoTime;
  private final LongSupplier wallMillis;
  private long lastNanos;
  private long lastMillis;
  private long sleptNanos;

  public ElapsedTime(LongSupplier nanoTime, LongSupplier wallMillis) {
    this.nanoTime = nanoTime;
    this.wallMillis = wallMillis;
    this.lastNanos = nanoTime.getAsLong();
    this.lastMillis = wallMillis.getAsLong();
  }

  @Override
  public synchronized long getAsLong() {
    long nanos = nanoTime.getAsLong();
    long millis = wallMillis.getAsLong();
    long leap = TimeUnit.MILLISECONDS.toNanos(millis - lastMillis) - (nanos - lastNanos);
    if (leap > LEAP_NANOS) {
      sleptNanos += Math.min(leap, LONGEST_SLEEP_NANOS);
    }
    lastNanos = nanos;
    lastMillis = millis;
    return nanos + sleptNanos;
  }
}
