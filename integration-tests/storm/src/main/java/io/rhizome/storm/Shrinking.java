// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds the few faults of a failed storm that matter, by leaving out ever smaller groups of them.
 */
final class Shrinking {
  /** Each replay costs as much as a new seed. */
  static final int MAX_REPLAYS = 8;

  private Shrinking() {}

  /** Plays the storm again. */
  @FunctionalInterface
  interface Replay {
    /** Returns whether these faults alone break the same promise. */
    boolean failsWith(List<Integer> strikes) throws IOException, InterruptedException;
  }

  /** Returns the shortest list with which a replay failed, or all if none did. */
  static List<Integer> shrink(List<Integer> all, Replay replay)
      throws IOException, InterruptedException {
    List<Integer> kept = all;
    Set<List<Integer>> replayed = new HashSet<>();
    for (int group = Math.max(1, all.size() / 2); group > 0; group /= 2) {
      for (int from = 0; from < kept.size() && replayed.size() < MAX_REPLAYS; ) {
        List<Integer> fewer = new ArrayList<>(kept);
        fewer.subList(from, Math.min(from + group, kept.size())).clear();
        // Few storms fail without any fault, so that is tried last.
        if ((!fewer.isEmpty() || group == 1) && replayed.add(fewer) && replay.failsWith(fewer)) {
          kept = fewer;
        } else {
          from += group;
        }
      }
    }
    return kept;
  }

  /** Returns the value of {@code --strikes}. No strike has the number 0. */
  static String option(List<Integer> strikes) {
    return strikes.isEmpty()
        ? "0"
        : strikes.stream().map(String::valueOf).collect(Collectors.joining(","));
  }
}
