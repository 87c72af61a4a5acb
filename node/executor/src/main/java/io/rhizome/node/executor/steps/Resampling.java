// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.steps;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Resizes images with antialiasing: the filter widens as the image shrinks. The samples equal those
 * of Pillow 13's {@code resize}: one pass scales the rows and another the columns, and each rounds
 * to 8 bits. An image of the target size stays bit-identical.
 */
final class Resampling {
  private static final int BRIGHTEST = 255;

  /** The binary places of a weight. A weighted sum of 8-bit samples then fits in an int. */
  private static final int PLACES = 22;

  private Resampling() {}

  /** The weight of a pixel, by its distance in pixels of the smaller image. */
  enum Filter {
    BILINEAR(1) {
      @Override
      double weight(double distance) {
        return Math.max(0, 1 - distance);
      }
    },

    /** Keys' cubic with a = -1/2, as in Pillow. Some weights are negative. */
    BICUBIC(2) {
      @Override
      double weight(double distance) {
        double x = distance;
        if (x < 1) {
          return (1.5 * x - 2.5) * x * x + 1;
        }
        return x < 2 ? ((-0.5 * x + 2.5) * x - 4) * x + 2 : 0;
      }
    };

    /** Names of the filters in declared steps. */
    static final List<String> NAMES = List.of("bilinear", "bicubic");

    final int reach;

    Filter(int reach) {
      this.reach = reach;
    }

    /** The weight at a distance of at least 0; none from {@link #reach} on. */
    abstract double weight(double distance);
  }

  /** The image at that size: {@code [channel][y * width + x]}, 0 to 255. Reads each row once. */
  static float[][] resize(Pixels image, int height, int width, Filter filter)
      throws ImageException {
    Weights across = Weights.of(image.width(), width, filter);
    Weights down = Weights.of(image.height(), height, filter);
    // The order changes the rounding. Pillow scales the height first if that shrinks far more.
    boolean downFirst = image.height() - height > Math.max(0, 2 * (image.width() - width));
    float[][] resized = new float[image.channels()][height * width];
    RowSink[] passes = new RowSink[image.channels()];
    for (int c = 0; c < passes.length; c++) {
      RowSink result = storeIn(resized[c]);
      passes[c] =
          downFirst
              ? new VerticalPass(down, horizontalPass(across, result))
              : horizontalPass(across, new VerticalPass(down, result));
    }
    float[][] row = new float[image.channels()][image.width()];
    int[] samples = new int[image.width()];
    for (int y = 0; y < image.height(); y++) {
      image.readRow(y, row);
      for (int c = 0; c < passes.length; c++) {
        toIntegers(row[c], samples);
        passes[c].accept(y, samples);
      }
    }
    return resized;
  }

  /** Receives the rows of one channel from top to bottom. The caller reuses the array. */
  @FunctionalInterface
  private interface RowSink {
    void accept(int y, int[] row);
  }

  private static void toIntegers(float[] row, int[] into) {
    for (int x = 0; x < row.length; x++) {
      into[x] = (int) row[x];
    }
  }

  private static RowSink storeIn(float[] channel) {
    return (y, row) -> {
      for (int x = 0; x < row.length; x++) {
        channel[y * row.length + x] = row[x];
      }
    };
  }

  private static RowSink horizontalPass(Weights across, RowSink next) {
    int[] scaled = new int[across.begin.length];
    return (y, row) -> {
      across.apply(row, scaled);
      next.accept(y, scaled);
    };
  }

  /** Adds each input row to the output rows that it reaches, and passes the complete ones on. */
  private static final class VerticalPass implements RowSink {
    private final Weights down;
    private final RowSink next;

    /** The sums of the incomplete output rows, from {@link #first} on, and then spare zeros. */
    private final List<int[]> sums = new ArrayList<>();

    private int first;

    VerticalPass(Weights down, RowSink next) {
      this.down = down;
      this.next = next;
    }

    @Override
    public void accept(int y, int[] row) {
      for (int to = first; to < down.begin.length && down.begin[to] <= y; to++) {
        if (to - first == sums.size()) {
          sums.add(new int[row.length]);
        }
        add(row, down.weights[to][y - down.begin[to]], sums.get(to - first));
        if (down.end(to) == y + 1) {
          finishFirst();
        }
      }
    }

    private void finishFirst() {
      int[] complete = sums.remove(0);
      for (int x = 0; x < complete.length; x++) {
        complete[x] = toSample(complete[x]);
      }
      next.accept(first++, complete);
      Arrays.fill(complete, 0);
      sums.add(complete);
    }

    private static void add(int[] row, int weight, int[] into) {
      for (int x = 0; x < row.length; x++) {
        into[x] += weight * row[x];
      }
    }
  }

  /** Rounds a weighted sum to a whole number from 0 to 255. */
  private static int toSample(int sum) {
    return Math.min(BRIGHTEST, Math.max(0, (sum + (1 << (PLACES - 1))) >> PLACES));
  }

  /** For each output pixel, the first contributing input pixel and the weights from there on. */
  private static final class Weights {
    final int[] begin;
    final int[][] weights;

    private Weights(int[] begin, int[][] weights) {
      this.begin = begin;
      this.weights = weights;
    }

    static Weights of(int from, int to, Filter filter) {
      double scale = (double) from / to;
      double stretch = Math.max(1, scale);
      double radius = stretch * filter.reach;
      int[] begin = new int[to];
      int[][] weights = new int[to][];
      for (int i = 0; i < to; i++) {
        // Pixel centres are at half-integers. Centre the filter on the output pixel's input
        // position.
        double centre = (i + 0.5) * scale;
        begin[i] = Math.max(0, (int) (centre - radius + 0.5));
        int end = Math.min(from, (int) (centre + radius + 0.5));
        weights[i] = normalised(begin[i], end, centre, stretch, filter);
      }
      return new Weights(begin, weights);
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

    int end(int output) {
      return begin[output] + weights[output].length;
    }

    void apply(int[] row, int[] into) {
      for (int i = 0; i < into.length; i++) {
        int sum = 0;
        int[] shares = weights[i];
        for (int j = 0; j < shares.length; j++) {
          sum += shares[j] * row[begin[i] + j];
        }
        into[i] = toSample(sum);
      }
    }
  }
}
