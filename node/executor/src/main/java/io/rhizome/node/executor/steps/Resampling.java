// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.steps;

import java.util.List;

/**
 * Resizes images with antialiasing: the filter widens as the image shrinks. Matches Pillow's {@code
 * resize} and PyTorch's {@code interpolate(..., antialias=True)}, without their rounding between
 * the two passes. An image of the target size stays bit-identical.
 */
final class Resampling {
  private static final float BRIGHTEST = 255;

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

  /** The image at that size: {@code [channel][y * width + x]}, 0 to 255. */
  static float[][] resize(Pixels image, int height, int width, Filter filter) {
    Weights across = Weights.of(image.width(), width, filter);
    Weights down = Weights.of(image.height(), height, filter);
    float[][] row = new float[image.channels()][image.width()];
    float[][] resized = new float[image.channels()][height * width];
    float[] narrow = new float[width];
    int first = 0;
    for (int y = 0; y < image.height(); y++) {
      image.readRow(y, row);
      while (first < height && down.end(first) <= y) {
        first++;
      }
      for (int c = 0; c < row.length; c++) {
        across.apply(row[c], narrow);
        for (int to = first; to < height && down.begin[to] <= y; to++) {
          add(narrow, down.weights[to][y - down.begin[to]], resized[c], to * width);
        }
      }
    }
    if (filter == Filter.BICUBIC) {
      clip(resized);
    }
    return resized;
  }

  private static void clip(float[][] channels) {
    for (float[] samples : channels) {
      for (int i = 0; i < samples.length; i++) {
        samples[i] = Math.min(BRIGHTEST, Math.max(0, samples[i]));
      }
    }
  }

  private static void add(float[] row, float weight, float[] into, int at) {
    for (int x = 0; x < row.length; x++) {
      into[at + x] += weight * row[x];
    }
  }

  /** For each output pixel, the first contributing input pixel and the weights from there on. */
  private static final class Weights {
    final int[] begin;
    final float[][] weights;

    private Weights(int[] begin, float[][] weights) {
      this.begin = begin;
      this.weights = weights;
    }

    static Weights of(int from, int to, Filter filter) {
      double scale = (double) from / to;
      double stretch = Math.max(1, scale);
      double radius = stretch * filter.reach;
      int[] begin = new int[to];
      float[][] weights = new float[to][];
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

    private static float[] normalised(
        int begin, int end, double centre, double stretch, Filter filter) {
      double[] raw = new double[end - begin];
      double sum = 0;
      for (int i = 0; i < raw.length; i++) {
        raw[i] = filter.weight(Math.abs((begin + i + 0.5 - centre) / stretch));
        sum += raw[i];
      }
      float[] weights = new float[raw.length];
      for (int i = 0; i < raw.length; i++) {
        weights[i] = (float) (raw[i] / sum);
      }
      return weights;
    }

    int end(int output) {
      return begin[output] + weights[output].length;
    }

    void apply(float[] row, float[] into) {
      for (int i = 0; i < into.length; i++) {
        float sum = 0;
        float[] shares = weights[i];
        for (int j = 0; j < shares.length; j++) {
          sum += shares[j] * row[begin[i] + j];
        }
        into[i] = sum;
      }
    }
  }
}
