// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs tasks one at a time and in their order, on the threads that submit them. A task that is
 * submitted while another runs, also by that task itself, runs after it on its thread. No task runs
 * under a lock.
 *
 * <p>These are the guarantees of gRPC's {@code SynchronizationContext}. That class queues every
 * task, and each token of a stream passes several contexts. Here a task that meets no other is just
 * called. Thread-safe; does not block.
 */
public final class SerialContext implements Executor {
  private final Consumer<Throwable> onDefect;

  /** Null until a task has to wait. */
  private @Nullable Queue<Runnable> waiting;

  private boolean running;

  /** Creates a context. {@code onDefect} gets what a task throws, and the next task still runs. */
  public SerialContext(Consumer<Throwable> onDefect) {
    this.onDefect = onDefect;
  }

  @Override
  public void execute(Runnable task) {
    boolean alone;
    synchronized (this) {
      alone = !running && (waiting == null || waiting.isEmpty());
      if (alone) {
        running = true;
      } else {
        executeLater(task);
      }
    }
    if (alone) {
      runFrom(task);
    } else {
      drain();
    }
  }

  /** Queues a task without running it. A caller that holds a lock calls {@link #drain} after it. */
  public synchronized void executeLater(Runnable task) {
    if (waiting == null) {
      waiting = new ArrayDeque<>(2);
    }
    waiting.add(task);
  }

  /** Runs the queued tasks, unless a thread does so already. */
  public void drain() {
    Runnable first;
    synchronized (this) {
      first = running ? null : next();
    }
    runFrom(first);
  }

  private void runFrom(@Nullable Runnable first) {
    for (Runnable task = first; task != null; task = next()) {
      try {
        task.run();
      } catch (Throwable defect) {
        onDefect.accept(defect);
      }
    }
  }

  private synchronized @Nullable Runnable next() {
    Runnable task = waiting == null ? null : waiting.poll();
    running = task != null;
    return task;
  }
}
