// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import java.time.Duration;

/** Both clocks of a node at one time. Only the wall clock goes on while the machine sleeps. */
public record ClockReading(long nanos, long wallMillis) {
  public static ClockReading of(NodeRuntime runtime) {
    return new ClockReading(runtime.nanos(), runtime.wallMillis());
  }

  /** Takes the clock that has advanced further, so that neither can prolong a secret's lifetime. */
  public Duration since(ClockReading earlier) {
    Duration awake = Duration.ofNanos(nanos - earlier.nanos);
    Duration wall = Duration.ofMillis(wallMillis - earlier.wallMillis);
    return awake.compareTo(wall) > 0 ? awake : wall;
  }
}
