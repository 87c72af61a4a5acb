// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The mean run time of each model on this node's executor. The service times of a {@link Load}
 * cover all models, so they cannot tell a fast machine from one that runs light models.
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

  private static final class Mean {
    double nanos;
    int runs;
  }

  /** Adds the execution time of one request. */
  public synchronized void add(String model, long ranNanos) {
    Mean mean = means.computeIfAbsent(model, first -> new Mean());
    mean.runs = Math.min(MAX_RUNS, mean.runs + 1);
    mean.nanos += (ranNanos - mean.nanos) / mean.runs;
    if (means.size() > MAX_MODELS) {
      means.remove(means.keySet().iterator().next());
    }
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
