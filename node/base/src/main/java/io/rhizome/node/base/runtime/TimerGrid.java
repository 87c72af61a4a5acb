// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Lets the periodic tasks of a node share their wake-ups.
 *
 * <p>A delay of whole seconds ends at the nearest whole second of one grid. Any other delay ends at
 * the nearest multiple of itself. A task that is scheduled again at the end of each run thus keeps
 * a steady period, and tasks with periods of 1, 2 and 5 s wake the node once a second in all.
 *
 * <p>The tasks that are due together run in turn on one thread, and may block. Those that still
 * wait after a second get threads of their own. Thread-safe; does not block.
 */
final class TimerGrid {
  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * The grid is wider than its nominal steps by one part in this many. A task that waits for 3 s to
   * pass thus finds that they have at its third run, even if that run begins a few milliseconds
   * sooner after its deadline.
   */
  private static final int STRETCH = 200;

  private final LongSupplier clock;
  private final Timers timers;
  private final Executor threads;
  private final long originNanos;

  /** The slots by their deadline, which counts from {@link #originNanos}. */
  private final Map<Long, Slot> slots = new HashMap<>();

  /**
   * The work for one deadline.
   *
   * @param watched the tasks of slots that were due a second earlier, which should have begun
   */
  private record Slot(Queue<Runnable> tasks, List<Queue<Runnable>> watched) {}

  /**
   * Creates an empty grid.
   *
   * @param clock the clock that {@code timers} follows
   */
  TimerGrid(LongSupplier clock, Timers timers, Executor threads) {
    this.clock = clock;
    this.timers = timers;
    this.threads = threads;
    originNanos = clock.getAsLong();
  }

  /** Runs a task once, after about {@code delayNanos}. */
  synchronized void schedule(Runnable task, long delayNanos) {
    slotAfter(delayNanos).tasks().add(task);
  }

  /** Runs a task once, at the n-th multiple of a period from now. */
  synchronized void scheduleAtStep(Runnable task, long periodNanos, int n) {
    long nowNanos = clock.getAsLong() - originNanos;
    long stepNanos = stretch(periodNanos);
    slotAt(nowNanos, (nowNanos / stepNanos + n) * stepNanos).tasks().add(task);
  }

  private Slot slotAfter(long delayNanos) {
    long nowNanos = clock.getAsLong() - originNanos;
    long stepNanos = stretch(delayNanos % SECOND_NANOS == 0 ? SECOND_NANOS : delayNanos);
    long dueNanos =
        delayNanos == 0
            ? nowNanos
            : (nowNanos + stretch(delayNanos) + stepNanos / 2) / stepNanos * stepNanos;
    return slotAt(nowNanos, dueNanos);
  }

  private Slot slotAt(long nowNanos, long dueNanos) {
    Slot slot = slots.get(dueNanos);
    if (slot == null) {
      slot = new Slot(new ConcurrentLinkedQueue<>(), new ArrayList<>());
      slots.put(dueNanos, slot);
      var _ = timers.schedule(() -> onDue(dueNanos), dueNanos - nowNanos);
    }
    return slot;
  }

  private static long stretch(long nanos) {
    return nanos + nanos / STRETCH;
  }

  private void onDue(long dueNanos) {
    Slot slot = takeSlot(dueNanos);
    if (!slot.tasks().isEmpty()) {
      startThread(slot.tasks());
    }
    for (Queue<Runnable> late : slot.watched()) {
      for (int i = late.size(); i > 0; i--) {
        startThread(late);
      }
    }
  }

  /**
   * Removes a slot, and lets that of the next second watch its tasks. The timer thread thus also
   * knows its next deadline before it sleeps, and need not be woken for it.
   */
  private synchronized Slot takeSlot(long dueNanos) {
    Slot slot = Objects.requireNonNull(slots.remove(dueNanos));
    Stream.concat(Stream.of(slot.tasks()), slot.watched().stream())
        .filter(tasks -> !tasks.isEmpty())
        .forEach(tasks -> slotAfter(SECOND_NANOS).watched().add(tasks));
    return slot;
  }

  private void startThread(Queue<Runnable> tasks) {
    threads.execute(() -> {
      for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
        task.run();
      }
    });
  }
}
