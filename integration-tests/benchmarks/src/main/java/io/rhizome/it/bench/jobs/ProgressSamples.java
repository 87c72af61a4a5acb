// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import io.rhizome.it.bench.Gaps;
import java.util.ArrayList;
import java.util.List;

/**
 * Records each observed increase in the number of finished items. Times are {@link
 * System#nanoTime()} values. Thread-safe.
 */
final class ProgressSamples {
  private final List<Sample> all = new ArrayList<>();

  private record Sample(long nanos, long done) {}

  /** Records an observation. Times must not decrease. */
  synchronized void add(long nanos, long done) {
    if (done > last()) {
      all.add(new Sample(nanos, done));
    }
  }

  /** Returns the highest count observed. */
  synchronized long last() {
    return all.isEmpty() ? 0 : all.get(all.size() - 1).done;
  }

  /** Returns the increase in the interval (from, to]. */
  synchronized int between(long from, long to) {
    return Math.toIntExact(doneBy(to) - doneBy(from));
  }

  private long doneBy(long nanos) {
    long done = 0;
    for (Sample sample : all) {
      if (sample.nanos - nanos <= 0) {
        done = sample.done;
      }
    }
    return done;
  }

  /** Returns the longest time without progress. See {@link Gaps#longest}. */
  synchronized double longestGapSeconds(long from, long to) {
    return Gaps.longest(all.stream().mapToLong(Sample::nanos).toArray(), from, to) / 1e9;
  }
}
