// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.Executor.Times;
import java.util.function.LongSupplier;

/** Measures where the time of a running request goes. It starts on one core. Thread-safe. */
final class RunClock {
  private final LongSupplier clock;
  private long changedNanos;
  private int cores = 1;
  private int calls;
  private long waitNanos;
  private long preparationNanos;
  private long modelNanos;
  private long workerNanos;

  RunClock(LongSupplier clock) {
    this.clock = clock;
    this.changedNanos = clock.getAsLong();
  }

  /** Records that the request got cores, or gave them up. */
  synchronized void addCores(int change) {
    advance();
    cores += change;
  }

  /** Records that calls of the model began or ended. */
  synchronized void addCalls(int change) {
    advance();
    calls += change;
  }

  synchronized Times read() {
    advance();
    return new Times(waitNanos, preparationNanos, modelNanos, workerNanos);
  }

  private void advance() {
    long passed = clock.getAsLong() - changedNanos;
    changedNanos += passed;
    workerNanos += passed * cores;
    if (cores == 0) {
      waitNanos += passed;
    } else {
      long inModel = passed * calls / cores;
      modelNanos += inModel;
      preparationNanos += passed - inModel;
    }
  }
}
