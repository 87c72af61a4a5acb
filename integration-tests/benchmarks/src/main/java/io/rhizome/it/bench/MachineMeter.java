// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import io.rhizome.simulator.experiment.Meter;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.lang.management.MemoryType;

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
    // The current usage would include allocation buffers of up to 64 MB that threads took since.
    return ManagementFactory.getMemoryPoolMXBeans().stream()
        .filter(pool -> pool.getType() == MemoryType.HEAP)
        .mapToLong(pool -> pool.getCollectionUsage().getUsed())
        .sum();
  }
}
