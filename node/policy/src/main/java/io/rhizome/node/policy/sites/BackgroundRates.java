// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import io.rhizome.node.mesh.link.BackgroundTraffic.Kind;
import io.rhizome.v1.BackgroundUse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Averages the background traffic of one link over half an hour, which covers its rare heartbeats.
 * Thread-safe.
 */
final class BackgroundRates {
  private static final long STEP_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final int STEPS = 30;
  private static final double SECONDS_PER_MONTH = 30 * 86_400;

  /** One sample for each step, oldest first. */
  private final Deque<Sample> steps = new ArrayDeque<>();

  private Sample latest = new Sample(0, Map.of());

  private record Sample(long atNanos, Map<Kind, Long> totals) {}

  BackgroundRates() {
    steps.add(latest);
  }

  /**
   * Takes the bytes since the node started and the time since the last call. Returns the added
   * bytes.
   */
  synchronized Map<Kind, Long> sample(long elapsedNanos, Map<Kind, Long> totals) {
    Map<Kind, Long> added = new EnumMap<>(Kind.class);
    totals.forEach(
        (kind, bytes) -> added.put(kind, bytes - latest.totals().getOrDefault(kind, 0L)));
    latest = new Sample(latest.atNanos() + elapsedNanos, totals);
    if (latest.atNanos() - steps.getLast().atNanos() >= STEP_NANOS) {
      steps.addLast(latest);
    }
    if (steps.size() > STEPS + 1) {
      steps.removeFirst();
    }
    return added;
  }

  synchronized List<BackgroundUse> describe() {
    Sample oldest = steps.getFirst();
    double seconds = Math.max(1, (latest.atNanos() - oldest.atNanos()) / 1e9);
    List<BackgroundUse> uses = new ArrayList<>();
    latest
        .totals()
        .forEach((kind, bytes) -> {
          double rate = (bytes - oldest.totals().getOrDefault(kind, 0L)) / seconds;
          if (bytes > 0) {
            uses.add(
                BackgroundUse.newBuilder()
                    .setKind(kind.text())
                    .setBytes(bytes)
                    .setBytesPerSecond(rate)
                    .setGbPerMonth(rate * SECONDS_PER_MONTH / 1e9)
                    .build());
          }
        });
    return uses;
  }
}
