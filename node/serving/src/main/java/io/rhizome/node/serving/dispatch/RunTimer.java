// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.executor.Executor;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.serving.dispatch.stats.ModelCounters;
import io.rhizome.scheduler.ModelRunTimes;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Times the phases of a local run and records them in the model's counters and the trace. Timing
 * starts at construction. Not thread-safe.
 *
 * <pre>
 * READING -- queued --> WAITING -- started --> RUNNING -- ran --> WRITING -- answered --> ended
 * any state -- failed --> ended
 * </pre>
 */
final class RunTimer {
  private final ModelCounters counters;
  private final LongSupplier clock;
  private final Tracing.@Nullable Span span;
  private final long begunNanos;
  private long queuedNanos;
  private long startedNanos;
  private long ranNanos;
  private long pausedNanos;
  private long workerNanos = -1;
  private long preparationNanos;
  private boolean waiting;
  private boolean sharesCall;

  RunTimer(ModelCounters counters, LongSupplier clock, Tracing.@Nullable Span parent) {
    this.counters = counters;
    this.clock = clock;
    this.span = parent == null ? null : parent.run();
    this.begunNanos = clock.getAsLong();
  }

  /** The inputs are read; the request waits for a worker. */
  void queued() {
    queuedNanos = clock.getAsLong();
    waiting = true;
    counters.addPending(1);
  }

  /** The request runs in the model call of another one, which counts as the execution. */
  void joinedBatch() {
    sharesCall = true;
  }

  /** A worker started the request. */
  void started() {
    startedNanos = clock.getAsLong();
    waiting = false;
    counters.addPending(-1);
  }

  /** The executor tells how much of the run was not spent in the model. */
  void divide(Executor.Times times) {
    pausedNanos = times.waitNanos();
    preparationNanos = times.preparationNanos();
    workerNanos = times.workerNanos();
  }

  /**
   * Returns the time for which the request occupied workers, summed over its parts; -1 if it never
   * started.
   */
  long workerNanos() {
    return workerNanos < 0 ? ranNanos() : workerNanos;
  }

  /** The model produced its outputs. */
  void ran() {
    ranNanos = clock.getAsLong();
  }

  /**
   * Returns the model's execution time without the waits between its parts, or -1 if it never
   * started.
   */
  long ranNanos() {
    if (startedNanos == 0) {
      return -1;
    }
    return Math.max(0, (ranNanos == 0 ? clock.getAsLong() : ranNanos) - startedNanos - pausedNanos);
  }

  /**
   * Records what the run has cost, for routing, admission and placement alike.
   *
   * @param requests the requests that shared the model call
   */
  void recordCost(ModelRunTimes times, String model, long work, int requests) {
    long cost = Math.max(0, workerNanos()) / requests;
    times.add(clock.getAsLong(), model, work, Math.max(0, ranNanos()) / requests, cost);
    counters.addCost(cost);
  }

  /** The answer is encoded. Returns the parts of the run's time. */
  RequestTiming answered() {
    long queue = startedNanos - queuedNanos + pausedNanos;
    long infer = Math.max(0, ranNanos - startedNanos - pausedNanos);
    long input = queuedNanos - begunNanos;
    long output = clock.getAsLong() - ranNanos;
    if (sharesCall) {
      counters.addBatchedSuccess(input, queue, infer, output);
    } else {
      counters.addSuccess(input, queue, infer, output);
    }
    if (span != null) {
      span.times(queue, infer);
      span.end();
    }
    return new RequestTiming(0, queue, input + preparationNanos + output, infer - preparationNanos);
  }

  void failed(ServingError error) {
    if (waiting) {
      waiting = false;
      counters.addPending(-1);
    }
    counters.addFailure(error.code(), clock.getAsLong() - begunNanos);
    if (span != null) {
      span.fail(error);
    }
  }
}
