// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.drift.features;

import io.rhizome.node.observability.reports.drift.FeatureSums;
import java.util.SplittableRandom;
import java.util.function.IntToDoubleFunction;

/** The features of a row of numbers: a table's row, an embedding, scores or pixels. */
final class VectorFeatures {
  /** Up to this width, each element is a feature. */
  private static final int MAX_COLUMNS = 128;

  private static final int MAX_ELEMENTS_READ = 4_096;
  private static final int PROJECTIONS = 32;

  private VectorFeatures() {}

  static void add(String name, int width, IntToDoubleFunction element, FeatureSums sums) {
    if (width == 1) {
      sums.addNumber(name, element.applyAsDouble(0));
    } else if (width <= MAX_COLUMNS) {
      for (int i = 0; i < width; i++) {
        sums.addNumber(name + "[" + i + "]", element.applyAsDouble(i));
      }
    }
    // An odd step visits all columns and channels of an image whose sides are even.
    int step = width <= MAX_ELEMENTS_READ ? 1 : (width / MAX_ELEMENTS_READ + 1) | 1;
    double[] projections = new double[PROJECTIONS];
    int read = 0;
    int finite = 0;
    double sum = 0;
    double squares = 0;
    for (int i = 0; i < width; i += step, read++) {
      double value = element.applyAsDouble(i);
      if (Double.isFinite(value)) {
        finite++;
        sum += value;
        squares += value * value;
        project(i, value, projections);
      }
    }
    sums.addNumber(name + " length", width);
    sums.addNumber(name + " not finite", 1 - (double) finite / read);
    if (width > 1) {
      double mean = sum / finite;
      sums.addNumber(name + " mean", mean);
      sums.addNumber(name + " spread", Math.sqrt(Math.max(0, squares / finite - mean * mean)));
    }
    if (width > MAX_COLUMNS) {
      addProjections(name + " direction", projections, read, sums);
    }
  }

  /**
   * Adds a value to one projection, with a sign. Both derive from the key, as in a count sketch.
   */
  static void project(long key, double value, double[] projections) {
    long mixed = new SplittableRandom(key).nextLong();
    projections[(int) ((mixed >>> 1) % projections.length)] += (mixed & 1) == 0 ? value : -value;
  }

  static void addProjections(String name, double[] projections, int values, FeatureSums sums) {
    for (int i = 0; i < projections.length; i++) {
      sums.addNumber(name + " " + i, projections[i] / Math.sqrt(values));
    }
  }

  /** Adds the position and value of the highest score. */
  static void addTop(String name, int width, IntToDoubleFunction element, FeatureSums sums) {
    int top = 0;
    for (int i = 1; i < width; i++) {
      top = element.applyAsDouble(i) > element.applyAsDouble(top) ? i : top;
    }
    sums.addLabel(name + " top", top, Integer.toString(top));
    sums.addNumber(name + " highest", element.applyAsDouble(top));
  }
}
