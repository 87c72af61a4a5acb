// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.request;

import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * A simulated executor with a FIFO queue. All workers have the same speed, which may change during
 * a task.
 */
public final class Workers {
  private final VirtualTime time;
  private final EventQueue queue;
  private final int workers;
  private final List<Task> running = new ArrayList<>();
  private final Deque<Task> waiting = new ArrayDeque<>();
  private double speed;
  private long movedNanos;

  private static final class Task {
    final Runnable started;
    final LongConsumer ended;

    /** The remaining time at speed 1. */
    double leftNanos;

    long startedNanos;

    /** Tells the event of the task's end from those that a change of speed has outdated. */
    int epoch;

    Task(double workNanos, Runnable started, LongConsumer ended) {
      this.leftNanos = workNanos;
      this.started = started;
      this.ended = ended;
    }
  }

  /** Creates idle workers. */
  public Workers(VirtualTime time, EventQueue queue, int workers, double speed) {
    this.time = time;
    this.queue = queue;
    this.workers = workers;
    this.speed = speed;
  }

  /** Returns the number of workers. */
  public int count() {
    return workers;
  }

  /** Returns the current speed. */
  public double speed() {
    return speed;
  }

  /** Returns the number of running tasks. */
  public int running() {
    return running.size();
  }

  int waiting() {
    return waiting.size();
  }

  /** Returns, for each worker, the time until it is free at the current speed. */
  public double[] busyNanos() {
    double[] busy = new double[workers];
    for (int i = 0; i < running.size(); i++) {
      busy[i] = running.get(i).leftNanos / speed - (time.nowNanos() - movedNanos);
    }
    return busy;
  }

  /** Returns true if a task would run at once, or find fewer than so many waiting. */
  boolean hasRoom(int queueCapacity) {
    return running.size() < workers || waiting.size() < queueCapacity;
  }

  /**
   * Returns the load of workers without admission control, whose tasks take this long on average.
   */
  public Load load(long serviceNanos) {
    int present = running.size() + waiting.size();
    int slots = Math.max(1, workers);
    long ahead = Math.max(0, present - slots + 1);
    return new Load(present, slots, ahead * serviceNanos / slots, serviceNanos);
  }

  /** Starts or queues work, and reports the time that it ran. The result withdraws queued work. */
  public Runnable run(double workNanos, LongConsumer ended) {
    return run(workNanos, () -> {}, ended);
  }

  Runnable run(double workNanos, Runnable started, LongConsumer ended) {
    Task task = new Task(workNanos, started, ended);
    if (running.size() < workers) {
      start(task);
    } else {
      waiting.addLast(task);
    }
    return () -> waiting.remove(task);
  }

  /** Changes the speed and reschedules the running tasks. */
  public void setSpeed(double newSpeed) {
    updateProgress();
    speed = newSpeed;
    running.forEach(this::scheduleFinish);
  }

  private void start(Task task) {
    updateProgress();
    task.started.run();
    task.startedNanos = time.nowNanos();
    running.add(task);
    scheduleFinish(task);
  }

  /** Counts the work done since the last change. */
  private void updateProgress() {
    double done = (time.nowNanos() - movedNanos) * speed;
    for (Task task : running) {
      task.leftNanos -= done;
    }
    movedNanos = time.nowNanos();
  }

  private void scheduleFinish(Task task) {
    int epoch = ++task.epoch;
    long nanos = Math.max(0, Math.round(task.leftNanos / speed));
    queue.at(
        time.nowNanos() + nanos,
        () -> {
          if (task.epoch == epoch) {
            finish(task);
          }
        });
  }

  private void finish(Task task) {
    updateProgress();
    running.remove(task);
    Task next = waiting.pollFirst();
    if (next != null) {
      start(next);
    }
    task.ended.accept(time.nowNanos() - task.startedNanos);
  }
}
