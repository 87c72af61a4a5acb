// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.objects;

import java.util.Arrays;

/** Pairs rows with columns at the least total cost, by the Hungarian method in O(n^3). */
final class Assignment {
  static final int NONE = -1;

  private final double[][] cost;
  private final int columns;
  private final double unpairedCost;
  private final double[] rowPotential;

  /**
   * These arrays have a further column for each row, which stands for no pair, and one to start.
   */
  private final double[] columnPotential;

  private final int[] rowOfColumn;

  private Assignment(double[][] cost, int columns, double unpairedCost) {
    this.cost = cost;
    this.columns = columns;
    this.unpairedCost = unpairedCost;
    rowPotential = new double[cost.length];
    columnPotential = new double[columns + cost.length + 1];
    rowOfColumn = new int[columnPotential.length];
    Arrays.fill(rowOfColumn, NONE);
  }

  /**
   * Returns the column of each row, or {@link #NONE}.
   *
   * @param cost infinite for a pair that is forbidden
   * @param unpairedCost the finite cost of a row without a column
   */
  static int[] solve(double[][] cost, int columns, double unpairedCost) {
    Assignment assignment = new Assignment(cost, columns, unpairedCost);
    for (int row = 0; row < cost.length; row++) {
      assignment.addRow(row);
    }
    int[] columnOfRow = new int[cost.length];
    Arrays.fill(columnOfRow, NONE);
    for (int column = 0; column < columns; column++) {
      if (assignment.rowOfColumn[column] != NONE) {
        columnOfRow[assignment.rowOfColumn[column]] = column;
      }
    }
    return columnOfRow;
  }

  /** Finds the cheapest path from a new row to a free column, and shifts the pairs along it. */
  private void addRow(int newRow) {
    int start = rowOfColumn.length - 1;
    double[] slack = new double[start];
    Arrays.fill(slack, Double.POSITIVE_INFINITY);
    int[] previous = new int[start];
    boolean[] reached = new boolean[start + 1];
    rowOfColumn[start] = newRow;
    int current = start;
    while (rowOfColumn[current] != NONE) {
      reached[current] = true;
      int row = rowOfColumn[current];
      int next = NONE;
      for (int column = 0; column < start; column++) {
        if (!reached[column]) {
          double pairCost = column < columns ? cost[row][column] : unpairedCost;
          double reduced = pairCost - rowPotential[row] - columnPotential[column];
          if (reduced < slack[column]) {
            slack[column] = reduced;
            previous[column] = current;
          }
          next = next == NONE || slack[column] < slack[next] ? column : next;
        }
      }
      shiftPotentials(slack[next], reached, slack);
      current = next;
    }
    for (; current != start; current = previous[current]) {
      rowOfColumn[current] = rowOfColumn[previous[current]];
    }
  }

  private void shiftPotentials(double step, boolean[] reached, double[] slack) {
    for (int column = 0; column < reached.length; column++) {
      if (reached[column]) {
        rowPotential[rowOfColumn[column]] += step;
        columnPotential[column] -= step;
      } else {
        slack[column] -= step;
      }
    }
  }
}
