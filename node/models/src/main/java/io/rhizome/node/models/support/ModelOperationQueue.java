// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.support;

import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.executor.OnDemandPool;
import io.rhizome.node.models.support.ModelException.Code;
import java.io.IOException;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Runs operations on threads of their own and returns their results as futures. */
public final class ModelOperationQueue implements AutoCloseable {
  private static final int CLOSE_SECONDS = 10;
  private static final int IDLE_SECONDS = 10;

  private final ThreadPoolExecutor threads;
  private final String name;

  /** With one thread, operations run in the order of their submission. */
  public ModelOperationQueue(String name, int count, int maxQueued, NodeRuntime runtime) {
    this.name = name;
    threads =
        new OnDemandPool(
            count,
            IDLE_SECONDS,
            new ArrayBlockingQueue<>(maxQueued),
            runtime.threads(name),
            runtime::atNormalPriority);
  }

  /** The body of an operation. Checked failures reach the caller as {@link ModelException}. */
  @FunctionalInterface
  public interface Work<T> {
    T run() throws ModelException, IOException;
  }

  public <T> CompletableFuture<T> submit(String what, Work<T> work) {
    return submit(new Operation<>(what, work));
  }

  /** Like {@link #submit(String, Work)}, but cancelling the future interrupts the work. */
  public <T> CompletableFuture<T> submitInterruptible(String what, Work<T> work) {
    Operation<T> operation = new Operation<>(what, work);
    var _ =
        operation.future.whenComplete((value, failure) -> {
          if (operation.future.isCancelled()) {
            operation.interrupt();
          }
        });
    return submit(operation);
  }

  private <T> CompletableFuture<T> submit(Operation<T> operation) {
    try {
      threads.execute(operation);
    } catch (RejectedExecutionException e) {
      operation.refuse(
          threads.isShutdown()
              ? "this node is stopping"
              : "too many operations are queued; retry later");
    }
    return operation.future;
  }

  /** Interrupts the running operations and fails the queued ones. Blocks for at most 10 s. */
  @Override
  public void close() {
    for (Runnable waiting : threads.shutdownNow()) {
      if (waiting instanceof Operation<?> operation) {
        operation.refuse("this node is stopping");
      }
    }
    try {
      if (!threads.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS)) {
        throw new IllegalStateException(
            "thread " + name + " did not stop in " + CLOSE_SECONDS + " s");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static final class Operation<T> implements Runnable {
    private final CompletableFuture<T> future = new CompletableFuture<>();
    private final String what;
    private final Work<T> work;
    private @Nullable Thread runner;
    private boolean interrupted;

    Operation(String what, Work<T> work) {
      this.what = what;
      this.work = work;
    }

    @Override
    public void run() {
      if (!setRunner(Thread.currentThread())) {
        return;
      }
      try {
        future.complete(work.run());
      } catch (IOException e) {
        future.completeExceptionally(
            new ModelException(Code.STORAGE, what + ": " + e.getMessage(), e));
      } catch (ModelException | RuntimeException e) {
        future.completeExceptionally(e);
      } catch (Error e) {
        future.completeExceptionally(e);
        throw e;
      } finally {
        setRunner(null);
      }
    }

    /** Returns false if the operation has been interrupted. */
    private synchronized boolean setRunner(@Nullable Thread thread) {
      runner = interrupted ? null : thread;
      return !interrupted;
    }

    synchronized void interrupt() {
      interrupted = true;
      if (runner != null) {
        runner.interrupt();
      }
    }

    void refuse(String why) {
      future.completeExceptionally(new ModelException(Code.UNAVAILABLE, what + ": " + why));
    }
  }
}
