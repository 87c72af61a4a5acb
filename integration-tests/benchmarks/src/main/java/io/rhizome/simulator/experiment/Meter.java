// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment;

/** Gives an experiment access to the real machine's clock and heap. */
public interface Meter {
  /** Returns real time in nanoseconds, from an arbitrary origin. */
  long nanos();

  /** Runs a full garbage collection and returns the heap usage. */
  long liveHeapBytes();
}
