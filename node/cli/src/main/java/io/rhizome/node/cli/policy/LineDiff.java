// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import java.util.ArrayList;
import java.util.List;

/** Computes a line diff from the longest common subsequence. */
final class LineDiff {
  /*
   * Bounds the quadratic table. Longer inputs are shown as fully replaced.
   */
  private static final int MAX_LINES = 2_000;

  private LineDiff() {}

  /**
   * Returns all lines, prefixed with {@code "- "} if removed, {@code "+ "} if added, or two spaces.
   */
  static List<String> of(List<String> from, List<String> to) {
    List<String> lines = new ArrayList<>();
    if (from.size() > MAX_LINES || to.size() > MAX_LINES) {
      from.forEach(line -> lines.add("- " + line));
      to.forEach(line -> lines.add("+ " + line));
      return lines;
    }
    int[][] common = common(from, to);
    int i = 0;
    int j = 0;
    while (i < from.size() || j < to.size()) {
      if (i < from.size() && j < to.size() && from.get(i).equals(to.get(j))) {
        lines.add("  " + from.get(i++));
        j++;
      } else if (j == to.size() || (i < from.size() && common[i + 1][j] >= common[i][j + 1])) {
        lines.add("- " + from.get(i++));
      } else {
        lines.add("+ " + to.get(j++));
      }
    }
    return lines;
  }

  /** Returns the length of the longest common subsequence for each pair of suffixes (i, j). */
  private static int[][] common(List<String> from, List<String> to) {
    int[][] common = new int[from.size() + 1][to.size() + 1];
    for (int i = from.size() - 1; i >= 0; i--) {
      for (int j = to.size() - 1; j >= 0; j--) {
        common[i][j] =
            from.get(i).equals(to.get(j))
                ? common[i + 1][j + 1] + 1
                : Math.max(common[i + 1][j], common[i][j + 1]);
      }
    }
    return common;
  }
}
