// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import java.util.Map;

/**
 * A figure that fell short in a run without a result file, such as a quick or a withdrawn one. It
 * stays in the list of misses until a published run has measured it.
 *
 * @param note says what the run was, and how it fell short
 */
record UnpublishedMiss(String benchmark, String figure, String note) {
  /** Parses {@code BENCHMARK FIGURE NOTE}. */
  static UnpublishedMiss parse(String line) {
    String[] fields = line.split(" ", 3);
    if (fields.length < 3) {
      throw new IllegalArgumentException(
          "'" + line + "' is not an unpublished miss; write BENCHMARK FIGURE NOTE");
    }
    return new UnpublishedMiss(fields[0], fields[1], fields[2]);
  }

  /** Returns the text that {@link #parse} reads. */
  String line() {
    return String.join(" ", benchmark, figure, note);
  }

  /** Returns true if none of the results has measured the figure. */
  boolean isOpen(Map<String, ResultFile> results) {
    return results.getOrDefault(benchmark, ResultFile.NONE).measured(figure).isEmpty();
  }
}
