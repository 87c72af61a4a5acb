// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import io.rhizome.it.bench.Readings;

/**
 * The outcome of checking job results.
 *
 * @param results the number of items whose first result is correct
 * @param duplicates the number of repeated results and results for unknown items
 * @param lost the number of items whose result is missing, an error or wrong
 */
record ResultCounts(int results, int duplicates, int lost) {
  static final ResultCounts NONE = new ResultCounts(0, 0, 0);

  ResultCounts plus(ResultCounts other) {
    return new ResultCounts(
        results + other.results, duplicates + other.duplicates, lost + other.lost);
  }

  Readings readings() {
    return new Readings()
        .with("results", results)
        .with("duplicates", duplicates)
        .with("lost", lost);
  }
}
