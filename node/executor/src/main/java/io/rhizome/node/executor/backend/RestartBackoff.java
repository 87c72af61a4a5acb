// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

/** Doubles the delay before each restart of a process, until one stays healthy. Not thread-safe. */
final class RestartBackoff {
  private static final long MIN_MILLIS = 250;
  private static final long MAX_MILLIS = 60_000;
  private static final long STABLE_NANOS = 60_000_000_000L;

  private long delayMillis;

  /** Returns the delay after the failure of a process that was healthy for the given time. */
  long nextDelayMillis(long healthyNanos) {
    delayMillis =
        delayMillis == 0 || healthyNanos >= STABLE_NANOS
            ? MIN_MILLIS
            : Math.min(MAX_MILLIS, 2 * delayMillis);
    return delayMillis;
  }
}
