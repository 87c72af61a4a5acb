// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The run times of each model on this node's executor. The service times of a {@link Load} cover
 * all requests, so they cannot tell a fast machine from one that runs light models or short texts.
 * Thread-safe.
 */
public final class ModelRunTimes {
  /** Stands for the time of a model if its node has run no other. The node's own times apply. */
  public static final long ONLY_MODEL = 0;

  /** Stands for the time of a model that has run too rarely, beside other models. */
  public static final long UNKNOWN = -1;

  /** A node stores at most this many models. */
  static final int MAX_MODELS = 256;

  private static final int MIN_RUNS = 20;

  /** A mean of about this many runs is within 7% for exponential run times. */
  private static final int MAX_RUNS = 100;

  /** The model that was used longest ago comes first. */
  private final Map<String, Mean> means = new LinkedHashMap<>(16, 0.75f, true);

  private volatile long skippedQueueNanos;

  private static final class Mean {
    final CostCurve curve = new CostCurve();
    double nanos;
    int runs;
  }

  /**
   * Adds an answered request.
   *
   * @param work see {@link Request#work}
   * @param ranNanos its time from start to end, without waits
   * @param workerNanos its time summed over all workers that ran parts of it
   */
  public synchronized void add(
      long nowNanos, String model, long work, long ranNanos, long workerNanos) {
    add(model, workerNanos);
    if (work > 0) {
      Objects.requireNonNull(means.get(model)).curve.add(nowNanos, work, ranNanos, workerNanos);
    }
  }

  /** Adds the execution time of a request whose work is unknown. */
  public synchronized void add(String model, long ranNanos) {
    Mean mean = means.computeIfAbsent(model, first -> new Mean());
    mean.runs = Math.min(MAX_RUNS, mean.runs + 1);
    mean.nanos += (ranNanos - mean.nanos) / mean.runs;
    if (means.size() > MAX_MODELS) {
      means.remove(means.keySet().iterator().next());
    }
  }

  /** Returns the cost of a model; null if it has not run. */
  public synchronized @Nullable Cost cost(long nowNanos, String model) {
    Mean mean = means.get(model);
    return mean == null || mean.curve.isEmpty()
        ? null
        : mean.curve.cost(nowNanos, skippedQueueNanos);
  }

  /** Sets the {@link Cost#skippedQueueNanos} of all models. */
  public void setSkippedQueue(long nanos) {
    skippedQueueNanos = nanos;
  }

  /** Returns the workers' expected time for a request; 0 if it is unknown. */
  public synchronized long workerNanos(String model, long work) {
    Mean mean = means.get(model);
    return mean == null ? 0 : mean.curve.workerNanos(work);
  }

  /** Returns the mean run time of a model, {@link #ONLY_MODEL} or {@link #UNKNOWN}. */
  public synchronized long nanos(String model) {
    Mean mean = means.get(model);
    if (means.size() == (mean == null ? 0 : 1)) {
      return ONLY_MODEL;
    }
    return mean == null || mean.runs < MIN_RUNS ? UNKNOWN : Math.max(1, Math.round(mean.nanos));
  }
}
