// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import io.rhizome.gossip.Backoff;

/** Doubles the delay before each restart of a process, until one stays healthy. Not thread-safe. */
final class RestartBackoff {
  private static final Backoff DELAY_MILLIS = new Backoff(250, 60_000);
  private static final long STABLE_NANOS = 60_000_000_000L;

  private long delayMillis;

  /** Returns the delay after the failure of a process that was healthy for the given time. */
  long nextDelayMillis(long healthyNanos) {
    delayMillis = DELAY_MILLIS.next(healthyNanos >= STABLE_NANOS ? 0 : delayMillis);
    return delayMillis;
  }
}
