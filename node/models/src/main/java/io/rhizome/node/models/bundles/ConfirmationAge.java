// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles;

import io.rhizome.node.base.runtime.ClockReading;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Measures the time since a bundle confirmed policy. A clock that is set back takes none of the
 * node's running time away, and one that jumps ahead counts only until it is set right.
 * Thread-safe.
 */
final class ConfirmationAge {
  private @Nullable ClockReading first;

  /** Returns the age, or {@link Long#MAX_VALUE} if the clock is before the confirmation. */
  synchronized long nanos(long confirmedMillis, ClockReading now) {
    if (now.wallMillis() < confirmedMillis) {
      return Long.MAX_VALUE;
    }
    if (first == null) {
      first = now;
    }
    return TimeUnit.MILLISECONDS.toNanos(
        first.wallMillis() - confirmedMillis + now.since(first).toMillis());
  }

  /** Trusts the clock anew, as at a start. */
  synchronized void reset() {
    first = null;
  }
}
