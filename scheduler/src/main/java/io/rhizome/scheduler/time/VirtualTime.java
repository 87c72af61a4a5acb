// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.time;

/** The clock of a simulation, in nanoseconds from 0. Only the event queue advances it. */
public final class VirtualTime {
  private long nowNanos;

  /** Creates a clock at time 0. */
  public VirtualTime() {}

  /** Returns the current virtual time. */
  public long nowNanos() {
    return nowNanos;
  }

  void advanceTo(long nanos) {
    if (nanos < nowNanos) {
      throw new IllegalArgumentException("time cannot run back to " + nanos);
    }
    nowNanos = nanos;
  }
}
