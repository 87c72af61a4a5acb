// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.StopSignal;
import io.rhizome.node.executor.devices.Device;
import java.lang.management.ManagementFactory;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * The clocks of an executor, in nanoseconds.
 *
 * @param elapsed the clock of deadlines
 * @param threadCpu the processor time of the calling thread
 */
record ExecutorClocks(LongSupplier elapsed, LongSupplier threadCpu) {
  static final ExecutorClocks SYSTEM =
      new ExecutorClocks(
          System::nanoTime, () -> ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime());

  /** Returns the clock for a model's own work. On the CPU it leaves out other work on the cores. */
  LongSupplier workOn(Device device) {
    return device.isGpu() ? elapsed : threadCpu;
  }

  /**
   * Returns a signal that is raised after that time, and then aborts the current native call. It is
   * raised sooner if the work is unwanted.
   */
  StopSignal stopAfter(long nanos, BooleanSupplier unwanted) {
    long start = elapsed.getAsLong();
    StopSignal stop =
        new StopSignal(() -> unwanted.getAsBoolean() || elapsed.getAsLong() - start >= nanos);
    CompletableFuture.delayedExecutor(nanos, TimeUnit.NANOSECONDS, Runnable::run)
        .execute(stop::abortIfRaised);
    return stop;
  }
}
