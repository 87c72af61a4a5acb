// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.InferenceException;
import java.util.Arrays;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/**
 * Finds the batch size that roughly minimises a model's time per row. The speed of a shared machine
 * changes by more than batching saves. Each size is therefore timed alternately with a single row,
 * and its cost is the median ratio of these pairs.
 */
final class BatchSizeSearch {
  private static final int MAX_ROWS = 32;

  /**
   * A model that gains from two rows is tried with this many, since noise can hide a further gain.
   */
  private static final int MIN_TRIED_ROWS = 8;

  /** Pairs of short calls are repeated more often. */
  private static final int MIN_PAIRS = 3;

  private static final int MAX_PAIRS = 9;
  private static final long NANOS_PER_SIZE = 250_000_000L;

  /** The minimum relative saving of each doubling, and of the best size over a single row. */
  private static final double MIN_STEP_GAIN = 0.02;

  private static final double MIN_TOTAL_GAIN = 0.1;

  /**
   * The smallest batch within this factor of the best wins. A large batch empties the queue, so the
   * next request would run alone.
   */
  private static final double TOLERANCE = 1.05;

  /** A model call with a given number of rows. */
  interface TimedCall {
    /** Runs the call and returns its duration in nanoseconds. */
    long run(int rows) throws InferenceException;
  }

  private BatchSizeSearch() {}

  /**
   * Returns the largest worthwhile batch size, or 1 if batching does not help.
   *
   * @param hasTime whether another size may be tried
   */
  static int mostRows(TimedCall call, BooleanSupplier hasTime) throws InferenceException {
    SortedMap<Integer, Double> costs = new TreeMap<>();
    double least = 1;

    call.run(1);
    for (int rows = 2; rows <= MAX_ROWS && hasTime.getAsBoolean(); rows *= 2) {
      double cost = relativeCost(call, rows);
      boolean improves = cost <= least * (1 - MIN_STEP_GAIN);
      costs.put(rows, cost);
      least = Math.min(least, cost);
      if (!improves && (rows == 2 || rows >= MIN_TRIED_ROWS)) {
        break;
      }
    }
    if (least > 1 - MIN_TOTAL_GAIN) {
      return 1;
    }
    double enough = least * TOLERANCE;
    costs.values().removeIf(cost -> cost > enough);
    return costs.firstKey();
  }

  /** Returns the time per row in a batch of this size, relative to that of a single row. */
  private static double relativeCost(TimedCall call, int rows) throws InferenceException {
    call.run(rows); // Backends optimize for a shape on its first use.
    double[] ratios = new double[MAX_PAIRS];
    int pairs = 0;
    long spent = 0;
    while (pairs < MIN_PAIRS || (pairs < MAX_PAIRS && spent < NANOS_PER_SIZE)) {
      long single = Math.max(1, call.run(1));
      long batch = call.run(rows);
      ratios[pairs++] = (double) batch / rows / single;
      spent += single + batch;
    }
    Arrays.sort(ratios, 0, pairs);
    return ratios[(pairs - 1) / 2];
  }
}
