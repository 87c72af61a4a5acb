// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.drift;

import io.rhizome.v1.DataSummary;
import io.rhizome.v1.DriftSamples;
import io.rhizome.v1.DriftSubject;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects a node's samples until a report takes them. Not thread-safe.
 *
 * <p>Summaries may add 8 kB to a report on average. A subject that does not fit waits, and merges
 * with later samples. While the budget is ample, a burst leaves as several blocks, so that it can
 * complete a reference at once.
 */
public final class SampleOutbox {
  private static final int BYTES_PER_REPORT = 8_000;
  private static final int MAX_SAVED_BYTES = 256_000;
  private static final int MAX_BLOCKS = 24;

  /** The subjects in the order in which they began to wait. */
  private final Map<DriftSubject, Waiting> waiting = new LinkedHashMap<>();

  private int savedBytes = MAX_SAVED_BYTES;

  /** The size of all closed blocks. */
  private int closedBytes;

  private static final class Waiting {
    final DriftSamples.Builder closed = DriftSamples.newBuilder();
    FeatureSums open = new FeatureSums();
  }

  /** Counts a request, and returns the sums to which the caller adds its features. */
  public FeatureSums addRequest(DriftSubject subject, boolean restricted, long nowMillis) {
    if (waiting.size() >= SiteDrift.MAX_SUBJECTS && !waiting.containsKey(subject)) {
      return new FeatureSums();
    }
    Waiting samples = waiting.computeIfAbsent(subject, first -> new Waiting());
    samples.closed.setRestricted(samples.closed.getRestricted() || restricted);
    if (samples.open.requests() >= DriftDetector.BLOCK_REQUESTS
        && samples.closed.getBlocksCount() < MAX_BLOCKS - 1
        && savedBytes - closedBytes > MAX_SAVED_BYTES / 4) {
      DataSummary block = samples.open.toSummary();
      closedBytes += block.getSerializedSize();
      samples.closed.addBlocks(block);
      samples.open = new FeatureSums();
    }
    return samples.open.addRequest(nowMillis);
  }

  /** Returns the samples for the report of a minute. */
  public List<DriftSamples> take() {
    savedBytes = Math.min(MAX_SAVED_BYTES, savedBytes + BYTES_PER_REPORT);
    closedBytes = 0;
    List<DriftSamples> taken = new ArrayList<>();
    var oldestFirst = waiting.entrySet().iterator();
    while (savedBytes > 0 && oldestFirst.hasNext()) {
      Map.Entry<DriftSubject, Waiting> next = oldestFirst.next();
      DriftSamples samples =
          next.getValue()
              .closed
              .setSubject(next.getKey())
              .addBlocks(next.getValue().open.toSummary())
              .build();
      savedBytes -= samples.getSerializedSize();
      taken.add(samples);
      oldestFirst.remove();
    }
    return taken;
  }
}
