// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import io.rhizome.scheduler.rollout.VersionSample;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/** Counts the outcomes of one version's requests between two rounds. Thread-safe; lock-free. */
final class VersionMeter {
  private final AtomicLong failed = new AtomicLong();
  private final AtomicLong modelErrors = new AtomicLong();
  private final AtomicLongArray latencies = new AtomicLongArray(VersionSample.BUCKETS);

  void record(boolean answered, long nanos) {
    if (answered) {
      latencies.incrementAndGet(VersionSample.bucket(nanos));
    } else {
      failed.incrementAndGet();
    }
  }

  void recordModelError() {
    modelErrors.incrementAndGet();
  }

  /** Returns the counts and resets them. */
  VersionSample drain() {
    SortedMap<Integer, Long> counts = new TreeMap<>();
    for (int bucket = 0; bucket < latencies.length(); bucket++) {
      if (latencies.get(bucket) > 0) {
        counts.put(bucket, latencies.getAndSet(bucket, 0));
      }
    }
    long errors = modelErrors.getAndSet(0);
    return new VersionSample(failed.getAndSet(0) + errors, errors, counts);
  }
}
