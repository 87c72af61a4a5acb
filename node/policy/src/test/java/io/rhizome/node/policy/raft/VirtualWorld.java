// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.atomix.utils.concurrent.AtomixThread;
import io.atomix.utils.concurrent.ThreadContext;
import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import io.rhizome.simulator.SimNetwork;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;

/**
 * Provides time, threads and randomness to the classes of a {@link VirtualLoader}. Events run on
 * one thread in order of virtual time, deterministically for a seed. Each class loader has one
 * world.
 */
final class VirtualWorld {
  /** Any instant will do; this one is in 2026. */
  private static final long START_MILLIS = 1_790_000_000_000L;

  private static final long JITTER_NANOS = 30_000;

  private static @Nullable VirtualWorld current;

  private final Random random;
  private final VirtualTime time = new VirtualTime();
  private final EventQueue events = new EventQueue(time);

  /** The events whose time has come. They wait here while another process is in {@link #await}. */
  private final Queue<Event> due = new ArrayDeque<>();

  private long trace;
  private long contextTasks;
  private @Nullable Incarnation process;

  VirtualWorld(long seed) {
    random = new Random(seed);
    current = this;
  }

  static VirtualWorld current() {
    VirtualWorld world = current;
    if (world == null) {
      throw new IllegalStateException("there is no world yet");
    }
    return world;
  }

  /** A voter process. Its tasks are dropped when it is killed, and delayed while it hangs. */
  static final class Incarnation {
    private final String name;
    private boolean killed;
    private long hangsUntilNanos;
    private long wallOffsetMillis;

    Incarnation(String name) {
      this.name = name;
    }

    void kill() {
      killed = true;
    }

    void hangUntil(long nanos) {
      hangsUntilNanos = nanos;
    }

    /** Sets the error of the process's wall clock. */
    void wallOffset(long millis) {
      wallOffsetMillis = millis;
    }

    @Override
    public String toString() {
      return name;
    }
  }

  /** A scheduled task. */
  static final class Event {
    private final @Nullable Incarnation process;
    private final @Nullable ThreadContext context;
    private final Runnable task;
    private boolean cancelled;

    private Event(@Nullable Incarnation process, @Nullable ThreadContext context, Runnable task) {
      this.process = process;
      this.context = context;
      this.task = task;
    }

    void cancel() {
      cancelled = true;
    }
  }

  /** Creates a network on this world's clock. */
  SimNetwork newNetwork() {
    return new SimNetwork(time, random);
  }

  long nowNanos() {
    return time.nowNanos();
  }

  /** Returns the wall clock of the current process. */
  long nowMillis() {
    return START_MILLIS
        + TimeUnit.NANOSECONDS.toMillis(nowNanos())
        + (process == null ? 0 : process.wallOffsetMillis);
  }

  Random random() {
    return random;
  }

  /** Returns a random scheduling delay. */
  long jitterNanos() {
    return random.nextLong(JITTER_NANOS);
  }

  /** Returns a hash of the execution history, to compare runs. */
  long trace() {
    return trace;
  }

  /** Returns the number of tasks that have run on the threads of Atomix. */
  long contextTasks() {
    return contextTasks;
  }

  void note(Object what) {
    trace = trace * 31 + what.hashCode();
  }

  @Nullable Incarnation process() {
    return process;
  }

  Event at(
      long atNanos, @Nullable Incarnation owner, @Nullable ThreadContext context, Runnable task) {
    Event event = new Event(owner, context, task);
    schedule(atNanos, event);
    return event;
  }

  private void schedule(long atNanos, Event event) {
    events.at(atNanos, () -> due.add(event));
  }

  /** Runs a task immediately in the given process. */
  void as(Incarnation owner, @Nullable ThreadContext context, Runnable task) {
    run(new Event(owner, context, task));
  }

  /** Runs the next event if it is due by the given time, or else advances to that time. */
  boolean step(long untilNanos) {
    while (!due.isEmpty() || events.runNext(untilNanos)) {
      Event event = due.remove();
      if (!event.cancelled && ready(event)) {
        run(event);
        return true;
      }
    }
    events.runUntil(Math.max(nowNanos(), untilNanos));
    return false;
  }

  private boolean ready(Event event) {
    Incarnation owner = event.process;
    if (owner == null) {
      return true;
    }
    if (owner.killed) {
      return false;
    }
    if (owner.hangsUntilNanos > nowNanos()) {
      schedule(owner.hangsUntilNanos, event);
      return false;
    }
    return true;
  }

  private void run(Event event) {
    trace =
        trace * 31
            + Long.hashCode(nowNanos())
            + (event.process == null ? 0 : event.process.name.hashCode());
    AtomixThread thread = (AtomixThread) Thread.currentThread();
    ThreadContext contextBefore = thread.getContext();
    Incarnation processBefore = process;
    process = event.process;
    contextTasks += event.context == null ? 0 : 1;
    thread.setContext(event.context);
    MDC.put("at", TimeUnit.NANOSECONDS.toMicros(nowNanos()) + " us in " + process);
    try {
      event.task.run();
    } finally {
      process = processBefore;
      thread.setContext(contextBefore);
    }
  }

  /** Blocks the current virtual thread while the process's other threads run. */
  <T> T await(CompletableFuture<T> future, long timeoutNanos)
      throws InterruptedException, ExecutionException, TimeoutException {
    Incarnation waiting = process;
    long end = nowNanos() + timeoutNanos;
    while (!future.isDone()) {
      Optional<Event> next =
          due.stream().filter(event -> event.process == waiting && !event.cancelled).findFirst();
      if (next.isPresent()) {
        due.remove(next.get());
        run(next.get());
      } else if (!events.runNext(end)) {
        throw new TimeoutException("not within " + timeoutNanos + " ns");
      }
    }
    return future.get();
  }
}
