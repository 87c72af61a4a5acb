// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;

/** Counts error messages, ignoring the numbers in them. Thread-safe. */
public final class ErrorCounts {
  private static final int KEPT = 64;
  private static final int CHARACTERS = 200;
  private static final int SHOWN = 5;

  private final ConcurrentSkipListMap<String, LongAdder> counts = new ConcurrentSkipListMap<>();

  /** Counts one occurrence of a message. */
  public void add(String message) {
    String line = message.replaceAll("[0-9]+(\\.[0-9]+)?", "#").replaceAll("\\s+", " ");
    String key = line.substring(0, Math.min(CHARACTERS, line.length()));
    if (counts.containsKey(key) || counts.size() < KEPT) {
      counts.computeIfAbsent(key, k -> new LongAdder()).increment();
    }
  }

  /** Returns the most frequent messages with their counts. */
  public List<String> lines() {
    return counts.entrySet().stream()
        .sorted(
            Comparator.comparingLong((Map.Entry<String, LongAdder> e) -> e.getValue().sum())
                .reversed())
        .limit(SHOWN)
        .map(entry -> entry.getValue().sum() + " x " + entry.getKey())
        .toList();
  }
}
