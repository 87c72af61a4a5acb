// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

/**
 * The cost of one row of a model's inputs.
 *
 * @param rowsPerCall the most such rows in one model call; at least 1
 * @param workingBytes the estimated memory that the model needs for the row; 0 if it is not known
 */
public record RowCost(long rowsPerCall, long workingBytes) {
  /** For inputs whose rows may depend on each other. They run in one call. */
  public static final RowCost UNKNOWN = new RowCost(Long.MAX_VALUE, 0);

  /** Returns how many rows of that size fit in a call's budget, but at least 1. */
  static long rowsWithin(long budget, long rowSize) {
    return Math.max(1, budget / Math.max(1, rowSize));
  }
}
