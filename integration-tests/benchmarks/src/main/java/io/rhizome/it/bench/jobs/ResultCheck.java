// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import io.rhizome.v1.JobResult;
import java.util.BitSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Checks that each item of a job has exactly one result and that the result is correct. */
final class ResultCheck {
  private static final int MAX_LISTED = 40;

  private final int items;
  private final BitSet seen = new BitSet();
  private final BitSet correct = new BitSet();
  private int duplicates;

  ResultCheck(int items) {
    this.items = items;
  }

  void add(JobResult result) {
    int item = result.getItem();
    if (item < 0 || item >= items || seen.get(item)) {
      duplicates++;
      return;
    }
    seen.set(item);
    if (result.hasAnswer() && TimerItems.isAnswer(item, result.getAnswer())) {
      correct.set(item);
    }
  }

  /** Lists the first lost items, or returns an empty string if none is lost. */
  String lost() {
    return IntStream.range(0, items)
        .filter(item -> !correct.get(item))
        .limit(MAX_LISTED)
        .mapToObj(item -> item + (seen.get(item) ? " (wrong)" : ""))
        .collect(Collectors.joining(", "));
  }

  ResultCounts counts() {
    int good = correct.cardinality();
    return new ResultCounts(good, duplicates, items - good);
  }
}
