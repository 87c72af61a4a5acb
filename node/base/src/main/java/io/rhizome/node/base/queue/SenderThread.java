// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.queue;

import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.WorkerThread;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Runs a {@link QueueSender} whenever it can do something, and closes its idle outlet. */
public final class SenderThread implements AutoCloseable {
  /** A connection is closed after this long without records. */
  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final Semaphore woken = new Semaphore(0);
  private final WorkerThread thread;

  /** A call with the contract of {@link QueueSender#sendNext}. */
  public interface Step {
    long run() throws InterruptedException;
  }

  /** Creates a thread called {@code rhizome-NAME}, without starting it. */
  public SenderThread(String name, Step step, Outlet outlet, NodeRuntime runtime) {
    thread = runtime.worker(name, () -> repeat(step, outlet));
  }

  public void start() {
    thread.start();
  }

  /** Announces new records. Thread-safe; does not block. */
  public void wake() {
    woken.release();
  }

  private void repeat(Step step, Outlet outlet) throws InterruptedException {
    try (outlet) {
      while (true) {
        woken.drainPermits();
        long waitNanos = step.run();
        boolean timedOut = !woken.tryAcquire(Math.min(waitNanos, IDLE_NANOS), TimeUnit.NANOSECONDS);
        if (timedOut && waitNanos > IDLE_NANOS) {
          outlet.close();
        }
      }
    }
  }

  /** Interrupts the sender, and waits a few seconds for its end. */
  @Override
  public void close() {
    thread.close();
  }
}
