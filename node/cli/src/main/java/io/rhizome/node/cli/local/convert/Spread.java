// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.convert;

import java.util.List;

/**
 * The scale of one output's values in all samples, by which its errors are judged. That is their
 * standard deviation. But a detector has pixels and scores in one tensor, and an error that is
 * small for pixels ruins scores. A column of smaller values is therefore judged by their own
 * magnitude.
 */
final class Spread {
  /** Further columns share the sums of earlier ones. */
  private static final int MAX_COLUMNS = 1_024;

  private final double[] columnSquares = new double[MAX_COLUMNS];
  private final long[] columnCounts = new long[MAX_COLUMNS];
  private long count;
  private double mean;
  private double squares;

  /** Adds a sample. Returns the mean square error of each column, along the shortest dimension. */
  double[] add(List<Long> shape, double[] right, double[] given) {
    long columns = 1;
    long stride = 1;
    long elements = 1;
    for (int axis = shape.size() - 1; axis > 0; axis--) {
      long size = shape.get(axis);
      if (size > 1 && (columns == 1 || size < columns)) {
        columns = size;
        stride = elements;
      }
      elements *= size;
    }
    double[] errors = new double[(int) Math.min(columns, MAX_COLUMNS)];
    for (int i = 0; i < right.length; i++) {
      int column = (int) (i / stride % columns % MAX_COLUMNS);
      columnSquares[column] += right[i] * right[i];
      columnCounts[column]++;
      errors[column] += Math.pow(given[i] - right[i], 2) * errors.length / right.length;
      double distance = right[i] - mean;
      mean += distance / ++count;
      squares += distance * (right[i] - mean);
    }
    return errors;
  }

  /** Returns the root mean square of a sample's errors, each as a share of its column's scale. */
  double relativeError(double[] errors) {
    double sum = 0;
    for (int i = 0; i < errors.length; i++) {
      double variance = squares / count;
      double scale =
          columnSquares[i] == 0 ? variance : Math.min(variance, columnSquares[i] / columnCounts[i]);
      sum += errors[i] == 0 ? 0 : errors[i] / scale;
    }
    return Math.sqrt(sum / errors.length);
  }
}
