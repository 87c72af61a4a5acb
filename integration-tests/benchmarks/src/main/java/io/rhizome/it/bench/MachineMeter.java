// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import io.rhizome.simulator.experiment.Meter;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;

/** Reads the real clock and the heap usage of this JVM. */
final class MachineMeter implements Meter {
  private final MemoryMXBean memory = ManagementFactory.getMemoryMXBean();

  @Override
  public long nanos() {
    return System.nanoTime();
  }

  @Override
  public long liveHeapBytes() {
    memory.gc();
    return memory.getHeapMemoryUsage().getUsed();
  }
}
