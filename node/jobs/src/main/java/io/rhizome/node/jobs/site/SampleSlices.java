// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.SliceState;
import io.rhizome.node.jobs.journal.JournalEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Chooses the slices that a job with a plan runs first, so that its estimate rests on all of it.
 * The job's bytes are cut into up to three equal ranges. The largest slice stands for its range,
 * and the middle slice for each other one. Every node makes the same choice.
 */
final class SampleSlices {
  private static final int MAX_RANGES = 3;

  /** A small job has fewer ranges, so that most of it can still wait for a lower price. */
  private static final int SLICES_PER_RANGE = 3;

  private SampleSlices() {}

  /** Returns the numbers of the sample's unclaimed slices, the largest first. */
  static List<Integer> open(JournalEntry entry, List<SliceState> states) {
    return choose(entry)
        .filter(number -> states.get(number).phase() == SliceState.Phase.OPEN)
        .toList();
  }

  static boolean isDone(JournalEntry entry, List<SliceState> states) {
    return choose(entry).allMatch(number -> states.get(number).phase() == SliceState.Phase.DONE);
  }

  private static Stream<Integer> choose(JournalEntry entry) {
    int ranges =
        Math.min(MAX_RANGES, (entry.job().slices() + SLICES_PER_RANGE - 1) / SLICES_PER_RANGE);
    int largest = largest(entry);
    long middleOfLargest = entry.begin(largest) + entry.bytes(largest, largest + 1) / 2;
    List<Integer> sample = new ArrayList<>(List.of(largest));
    for (int range = 0; range < ranges; range++) {
      if (range != middleOfLargest * ranges / entry.bytes()) {
        sample.add(sliceAt(entry, entry.bytes() * (2L * range + 1) / (2L * ranges)));
      }
    }
    return sample.stream().distinct();
  }

  private static int largest(JournalEntry entry) {
    int largest = 0;
    for (int number = 1; number < entry.slices().size(); number++) {
      if (entry.bytes(number, number + 1) >= entry.bytes(largest, largest + 1)) {
        largest = number;
      }
    }
    return largest;
  }

  private static int sliceAt(JournalEntry entry, long offset) {
    int number = 0;
    while (entry.slices().get(number).end() <= offset) {
      number++;
    }
    return number;
  }
}
