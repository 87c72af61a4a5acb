// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.cores;

import io.rhizome.node.executor.Requester;
import io.rhizome.node.executor.SpareCores;
import io.rhizome.node.executor.cores.CoreQueue.Part;
import io.rhizome.node.executor.cores.Work.Kind;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads that run requests, in the order that a {@link CoreQueue} decides. There is one for
 * each busy core, and one for each request that waits for its parts. The caller bounds the number
 * of requests. Thread-safe.
 */
public final class Workers {
  private static final Logger log = LoggerFactory.getLogger(Workers.class);

  /** Models yield to gossip, Raft and the event loops. The launcher maps this to a nice value. */
  public static final int THREAD_PRIORITY = Thread.MIN_PRIORITY + 1;

  /** The time after which an idle thread ends. Starting another takes well under a millisecond. */
  public static final long IDLE_SECONDS = 20;

  private final int cores;
  private final CoreQueue queue;
  private final LongSupplier clock;
  private final Executor starter;
  private final SynchronousQueue<Part> idleThreads = new SynchronousQueue<>();
  private final AtomicInteger threadNumber = new AtomicInteger();

  /**
   * Creates workers without threads.
   *
   * @param starter runs a short step at normal priority, because a new thread inherits a lower one
   */
  public Workers(int cores, LongSupplier clock, Executor starter) {
    this.cores = cores;
    this.queue = new CoreQueue(cores);
    this.clock = clock;
    this.starter = starter;
  }

  /** Queues a request. Returns an action that removes it from the queue if it has not started. */
  public Runnable submit(Requester requester, Runnable request) {
    Work work = new Work(Kind.REQUEST, requester, 1, 1, () -> false, part -> request.run());
    add(work);
    return () -> {
      synchronized (queue) {
        queue.remove(work);
        queue.notifyAll();
      }
    };
  }

  /**
   * Runs the parts of the calling thread's request, and returns when all have ended. Other work may
   * run between them, so the caller must hold nothing that such work waits for. After a failure no
   * part starts, and the earliest failure is thrown. Outside a request, runs them in order.
   *
   * @param width the most parts that run at once
   * @param unwanted true once the next part would fail at once; must not block
   */
  public static void runParts(int count, int width, BooleanSupplier unwanted, IntConsumer part) {
    if (count > 1 && Thread.currentThread() instanceof Worker worker && worker.runsRequest()) {
      worker.split(count, width, unwanted, part);
      return;
    }
    for (int i = 0; i < count; i++) {
      part.accept(i);
    }
  }

  /** Returns the cores that the calling thread's part may compute on now. */
  public static int coresOfCaller() {
    return Thread.currentThread() instanceof Worker worker ? worker.cores() : 1;
  }

  /** Sets the number of parts that wait for memory. Others use their cores meanwhile. */
  public void setBlocked(int parts) {
    synchronized (queue) {
      queue.setBlocked(parts);
    }
    fillCores();
  }

  /** Waits until no request is queued or runs. */
  public void awaitIdle() throws InterruptedException {
    synchronized (queue) {
      while (!queue.isIdle()) {
        queue.wait();
      }
    }
  }

  private void add(Work work) {
    synchronized (queue) {
      queue.add(clock.getAsLong(), work);
    }
    fillCores();
  }

  private void fillCores() {
    for (Part part = poll(); part != null; part = poll()) {
      if (!idleThreads.offer(part)) {
        startThread(new Worker(part));
      }
    }
  }

  private @Nullable Part poll() {
    synchronized (queue) {
      return queue.poll(clock.getAsLong());
    }
  }

  private void startThread(Worker worker) {
    if (Thread.currentThread().getPriority() >= THREAD_PRIORITY) {
      worker.startOrRun();
      return;
    }
    try {
      starter.execute(worker::startOrRun);
    } catch (RejectedExecutionException stopping) {
      worker.startOrRun();
    }
  }

  private void runBody(Part part) {
    try {
      part.work().body.accept(part.index());
    } catch (RuntimeException | Error e) {
      synchronized (queue) {
        part.work().fail(part.index(), e);
      }
      if (part.work().kind == Kind.REQUEST) {
        log.error("a request ended without an answer", e);
      }
    }
  }

  /** Runs a part, and returns the next one for the same core, if there is one. */
  private @Nullable Part runAndPoll(Part part) {
    runBody(part);
    synchronized (queue) {
      long now = clock.getAsLong();
      queue.onEnd(now, part.work());
      if (part.work().isDone()) {
        part.work().ended.complete(null);
      }
      if (queue.isIdle()) {
        queue.notifyAll();
      }
      return queue.poll(now);
    }
  }

  private static void awaitEnd(Work work) {
    work.ended.join();
    if (work.failure instanceof RuntimeException e) {
      throw e;
    }
    if (work.failure instanceof Error e) {
      throw e;
    }
  }

  private final class Worker extends Thread implements SpareCores.Sharing {
    /** Null while the thread is idle, so that it keeps no request in memory. */
    private @Nullable Part current;

    @SuppressWarnings("ThreadPriorityCheck") // Only latency depends on it.
    Worker(Part first) {
      super("rhizome-executor-" + threadNumber.incrementAndGet());
      current = first;
      setDaemon(true);
      setPriority(THREAD_PRIORITY);
    }

    /** The part has its core, so it must run even if the system allows no further thread. */
    void startOrRun() {
      try {
        start();
      } catch (OutOfMemoryError e) {
        log.warn("cannot start a thread for a model; raise the limit on processes", e);
        runWhileBusy();
      }
    }

    @Override
    public void run() {
      try {
        while (current != null) {
          runWhileBusy();
          current = idleThreads.poll(IDLE_SECONDS, TimeUnit.SECONDS);
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    private void runWhileBusy() {
      while (current != null) {
        current = runAndPoll(current);
      }
    }

    boolean runsRequest() {
      return current != null && current.work().kind == Kind.REQUEST;
    }

    private Requester requester() {
      return current == null ? Requester.LOCAL : current.work().requester;
    }

    int cores() {
      synchronized (queue) {
        return queue.coresPerPart();
      }
    }

    void split(int count, int width, BooleanSupplier unwanted, IntConsumer part) {
      Work work = new Work(Kind.PARTS, requester(), count, Math.min(width, cores), unwanted, part);
      add(work);
      awaitEnd(work);
    }

    @Override
    public void share(int count, IntConsumer piece) {
      Work work = new Work(Kind.OFFER, requester(), count, cores, () -> false, piece);
      // The caller takes the first piece, so that it does not wait for another thread to wake.
      Part own = new Part(work, work.started++);
      add(work);
      while (own != null) {
        runBody(own);
        synchronized (queue) {
          own = queue.takePart(work);
          if (own == null && work.isDone()) {
            work.ended.complete(null);
          }
        }
      }
      awaitEnd(work);
    }
  }
}
