// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.stats;

import io.rhizome.node.base.error.ErrorCode;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * The local executor's statistics for one model version since node start, in Triton's categories.
 * Thread-safe.
 */
public final class ModelCounters {
  /** The failure reasons that Triton defines. */
  public enum Reason {
    /** The node was overloaded. */
    REJECTED,
    /** The caller cancelled the request. */
    CANCELED,
    /** The model failed. */
    BACKEND,
    /** Anything else, such as bad input or a deadline. */
    OTHER;

    static Reason of(ErrorCode code) {
      return switch (code) {
        case OVERLOADED -> REJECTED;
        case CANCELLED -> CANCELED;
        case MODEL_FAILED -> BACKEND;
        default -> OTHER;
      };
    }
  }

  private final LongSupplier wallMillis;
  private final AtomicLong lastMillis = new AtomicLong();
  private final LongAdder succeeded = new LongAdder();
  private final CountByKind<Reason> failed = new CountByKind<>(Reason.class);
  private final LongAdder failedNanos = new LongAdder();
  private final LongAdder executions = new LongAdder();
  private final LongAdder pending = new LongAdder();
  private final LongAdder inputNanos = new LongAdder();
  private final LongAdder queueNanos = new LongAdder();
  private final LongAdder inferNanos = new LongAdder();
  private final LongAdder outputNanos = new LongAdder();
  private final LongAdder costNanos = new LongAdder();

  ModelCounters(LongSupplier wallMillis) {
    this.wallMillis = wallMillis;
  }

  public void addSuccess(long input, long queue, long infer, long output) {
    executions.increment();
    addBatchedSuccess(input, queue, infer, output);
  }

  /** Counts a request that ran in the model call of another one. */
  public void addBatchedSuccess(long input, long queue, long infer, long output) {
    succeeded.increment();
    inputNanos.add(input);
    queueNanos.add(queue);
    inferNanos.add(infer);
    outputNanos.add(output);
    lastMillis.lazySet(wallMillis.getAsLong());
  }

  /** Adds the workers' time of a request, from which the model's cost is learned too. */
  public void addCost(long nanos) {
    costNanos.add(nanos);
  }

  /** The time of all workers for answered requests. A batch counts once. */
  public long costNanos() {
    return costNanos.sum();
  }

  public void addFailure(ErrorCode code, long nanos) {
    failed.increment(Reason.of(code));
    failedNanos.add(nanos);
    lastMillis.lazySet(wallMillis.getAsLong());
  }

  /** The number of successful model calls. A batch of requests counts once. */
  public long executions() {
    return executions.sum();
  }

  public void addPending(int change) {
    pending.add(change);
  }

  /** The number of successful requests. */
  public long succeeded() {
    return succeeded.sum();
  }

  /** The number of requests that failed for the given reason. */
  public long failed(Reason reason) {
    return failed.sum(reason);
  }

  /** The number of failed requests. */
  public long failed() {
    return failed.sum();
  }

  /** The total duration of failed requests. */
  public long failedNanos() {
    return failedNanos.sum();
  }

  /** Requests that wait for a worker now. */
  public long pending() {
    return Math.max(0, pending.sum());
  }

  /** The end of the last request in epoch milliseconds; 0 if there was none. */
  public long lastMillis() {
    return lastMillis.get();
  }

  /** The total duration of successful requests: the sum of the four phases below. */
  public long requestNanos() {
    return inputNanos() + queueNanos() + inferNanos() + outputNanos();
  }

  /** The time spent decoding inputs. */
  public long inputNanos() {
    return inputNanos.sum();
  }

  /** The time spent waiting for a worker. */
  public long queueNanos() {
    return queueNanos.sum();
  }

  /** The time spent running the model. */
  public long inferNanos() {
    return inferNanos.sum();
  }

  /** The time spent encoding responses. */
  public long outputNanos() {
    return outputNanos.sum();
  }
}
