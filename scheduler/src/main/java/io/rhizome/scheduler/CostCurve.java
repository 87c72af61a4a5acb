// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Learns the run time of one model as a function of the work.
 *
 * <p>In a single regression, a thousand queries would erase what one document has shown. Each
 * {@linkplain Cost#sizeClass size class} therefore has a mean of its own. The line passes through
 * the class that ran last and the class farthest from it. Until these differ clearly, the time
 * counts as proportional to the work. Not thread-safe.
 */
final class CostCurve {
  /** The approximate number of runs in a mean. */
  private static final int MAX_RUNS = 20;

  /** The slope between two closer amounts of work would be mostly noise. */
  private static final int MIN_WORK_RATIO = 4;

  /** After each such pause, earlier runs count half: the version or the device may be another. */
  private static final long HALVING_NANOS = 1_000_000_000L;

  private final NavigableMap<Integer, Mean> bySize = new TreeMap<>();
  private Mean latest = new Mean();

  private static final class Mean {
    double work;
    double nanos;
    double workerNanos;
    double runs;
    long endedNanos;
  }

  /** Adds a run with a work of at least 1. */
  void add(long nowNanos, long work, long ranNanos, long workerNanos) {
    latest = bySize.computeIfAbsent(Cost.sizeClass(work), size -> new Mean());
    long pauses = Math.max(0, nowNanos - ranNanos - latest.endedNanos) / HALVING_NANOS;
    latest.runs = Math.min(MAX_RUNS, latest.runs / (1L << Math.min(Integer.SIZE, pauses)) + 1);
    latest.work += (work - latest.work) / latest.runs;
    latest.nanos += (ranNanos - latest.nanos) / latest.runs;
    latest.workerNanos += (workerNanos - latest.workerNanos) / latest.runs;
    latest.endedNanos = nowNanos;
  }

  boolean isEmpty() {
    return bySize.isEmpty();
  }

  /** Returns the line. There must have been a run. */
  Cost cost(long nowNanos, long skippedQueueNanos) {
    Mean smallest = bySize.firstEntry().getValue();
    Mean largest = bySize.lastEntry().getValue();
    boolean latestIsSmall = largest.work / latest.work > latest.work / smallest.work;
    Mean low = latestIsSmall ? latest : smallest;
    Mean high = latestIsSmall ? largest : latest;
    double rate = latest.nanos / latest.work;
    if (high.work >= MIN_WORK_RATIO * low.work && high.nanos > low.nanos) {
      rate = Math.min(rate, (high.nanos - low.nanos) / (high.work - low.work));
    }
    return new Cost(
        Math.round(latest.nanos - rate * latest.work),
        Math.round(rate),
        nowNanos - latest.endedNanos,
        skippedQueueNanos);
  }

  /** Returns the time of all workers together; 0 if no request of about that size has run. */
  long workerNanos(long work) {
    Mean mean = bySize.get(Cost.sizeClass(work));
    return mean == null
        ? 0
        : Math.round(cost(0, 0).nanos(work) * mean.workerNanos / Math.max(1, mean.nanos));
  }
}
