// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import io.rhizome.node.executor.image.Resampling.Filter;

/** For each output pixel along one side, the input pixels that it sums and their weights. */
final class FilterWeights {
  private static final int BRIGHTEST = 255;

  /** The binary places of a weight. A weighted sum of 8-bit samples then fits in an int. */
  private static final int PLACES = 22;

  private final int[] begins;
  private final int[][] weights;

  /**
   * Computes the weights of {@code count} outputs from {@code first} on, for a side that is scaled
   * from one length to another.
   *
   * @param mirrored whether the side is stored backwards; inputs and outputs are then numbered so
   */
  FilterWeights(int from, int to, int first, int count, Filter filter, boolean mirrored) {
    double scale = (double) from / to;
    double stretch = Math.max(1, scale);
    double radius = stretch * filter.reach;
    begins = new int[count];
    weights = new int[count][];
    for (int i = 0; i < count; i++) {
      // Pixel centres are at half-integers. Centre the filter on the output pixel's input position.
      double centre = (first + (mirrored ? count - 1 - i : i) + 0.5) * scale;
      int begin = Math.max(0, (int) (centre - radius + 0.5));
      int end = Math.min(from, (int) (centre + radius + 0.5));
      int[] forwards = normalised(begin, end, centre, stretch, filter);
      begins[i] = mirrored ? from - end : begin;
      weights[i] = mirrored ? reversed(forwards) : forwards;
    }
  }

  private static int[] normalised(
      int begin, int end, double centre, double stretch, Filter filter) {
    double[] raw = new double[end - begin];
    double sum = 0;
    for (int i = 0; i < raw.length; i++) {
      raw[i] = filter.weight(Math.abs((begin + i + 0.5 - centre) / stretch));
      sum += raw[i];
    }
    int[] weights = new int[raw.length];
    for (int i = 0; i < raw.length; i++) {
      weights[i] = (int) (raw[i] / sum * (1 << PLACES) + Math.copySign(0.5, raw[i]));
    }
    return weights;
  }

  private static int[] reversed(int[] values) {
    int[] reversed = new int[values.length];
    for (int i = 0; i < values.length; i++) {
      reversed[values.length - 1 - i] = values[i];
    }
    return reversed;
  }

  /** Rounds a weighted sum to an unsigned sample. */
  static byte toSample(int sum) {
    return (byte) Math.min(BRIGHTEST, Math.max(0, (sum + (1 << (PLACES - 1))) >> PLACES));
  }

  int outputs() {
    return begins.length;
  }

  /** Returns the first input that any output needs. */
  int firstInput() {
    return begins[0];
  }

  /** Returns the number of inputs that the outputs need. */
  int inputs() {
    return end(begins.length - 1);
  }

  /** Returns an output's first input, counted from {@link #firstInput}. */
  int begin(int output) {
    return begins[output] - begins[0];
  }

  int end(int output) {
    return begin(output) + weights[output].length;
  }

  /** Returns an output's weights, from {@link #begin} on. The caller must not change them. */
  int[] of(int output) {
    return weights[output];
  }
}
