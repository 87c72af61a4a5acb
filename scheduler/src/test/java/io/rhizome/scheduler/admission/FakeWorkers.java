// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import io.rhizome.scheduler.EventClock;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/** A FIFO executor with several workers, in virtual time. */
final class FakeWorkers {
  private final EventClock time;
  private final LongSupplier runNanos;
  private final Deque<LongConsumer> queue = new ArrayDeque<>();
  private int workers;
  private int busy;

  FakeWorkers(EventClock time, int workers, LongSupplier runNanos) {
    this.time = time;
    this.workers = workers;
    this.runNanos = runNanos;
  }

  /** Changes the number of workers without interrupting running requests. */
  void resize(int now) {
    workers = now;
    work();
  }

  /** Submits a request and reports its execution time on completion. */
  void run(LongConsumer onEnd) {
    queue.addLast(onEnd);
    work();
  }

  private void work() {
    while (busy < workers && !queue.isEmpty()) {
      LongConsumer onEnd = queue.removeFirst();
      long nanos = runNanos.getAsLong();
      busy++;
      time.after(
          nanos,
          () -> {
            busy--;
            onEnd.accept(nanos);
            work();
          });
    }
  }
}
