// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.ExecutorConfig;
import io.rhizome.node.executor.backend.Backend;
import io.rhizome.node.executor.devices.GpuMonitor;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** The clocks of an executor under test. They move only when the test or its model moves them. */
final class SteppedClocks {
  private final AtomicLong elapsedNanos = new AtomicLong(System.nanoTime());
  private final AtomicLong cpuNanos = new AtomicLong();

  /** Starts an executor on these clocks. */
  LocalExecutor start(ExecutorConfig config, Backend... backends) {
    return start(config, new FreeMemory(), backends);
  }

  LocalExecutor start(ExecutorConfig config, FreeMemory machine, Backend... backends) {
    return new LocalExecutor(
        config,
        List.of(backends),
        GpuMonitor.none(),
        machine,
        new ExecutorClocks(elapsedNanos::get, cpuNanos::get),
        Runnable::run);
  }

  long nowNanos() {
    return elapsedNanos.get();
  }

  /** Lets time pass in which the model does not compute. */
  void pass(long nanos) {
    elapsedNanos.addAndGet(nanos);
  }

  /** Lets time pass in which the model computes. */
  void compute(long nanos) {
    pass(nanos);
    cpuNanos.addAndGet(nanos);
  }
}
