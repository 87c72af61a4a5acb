// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import java.util.stream.IntStream;

/**
 * Resizes an image without antialiasing: each pixel is interpolated between its four neighbours.
 * Rounds as OpenCV's {@code INTER_LINEAR} does, because one level of brightness can decide which of
 * two overlapping boxes a detector keeps.
 */
public final class NeighbourResampling {
  /** Weights have 11 binary places. */
  private static final int ONE = 1 << 11;

  private NeighbourResampling() {}

  /** The two input positions around an output position, and the weight of the second. */
  private record Between(int first, int second, int weight) {
    static Between of(int position, int from, int to) {
      float centre = (float) ((position + 0.5) * from / to - 0.5);
      int before = (int) Math.floor(centre);
      return new Between(
          Math.max(0, before),
          Math.min(from - 1, before + 1),
          (int) Math.rint((centre - before) * ONE));
    }

    /** Interpolates within a row. The result has 7 binary places. */
    int across(float[] row) {
      return (((int) row[first]) * (ONE - weight) + ((int) row[second]) * weight) >> 4;
    }

    /** Interpolates between two results of {@link #across}, and rounds to a whole number. */
    int down(int upper, int lower) {
      return (((upper * (ONE - weight)) >> 16) + ((lower * weight) >> 16) + 2) >> 2;
    }
  }

  /** The image at that size: {@code [channel][y * width + x]}, 0 to 255. */
  public static float[][] resize(Pixels image, int height, int width) throws ImageException {
    Between[] columns =
        IntStream.range(0, width)
            .mapToObj(x -> Between.of(x, image.width(), width))
            .toArray(Between[]::new);
    float[][] upper = new float[image.channels()][image.width()];
    float[][] lower = new float[image.channels()][image.width()];
    float[][] resized = new float[image.channels()][height * width];
    boolean keepsSize = height == image.height() && width == image.width();
    for (int y = 0; y < height; y++) {
      Between rows = Between.of(y, image.height(), height);
      image.readRow(rows.first, upper);
      if (!keepsSize) {
        image.readRow(rows.second, lower);
      }
      for (int c = 0; c < resized.length; c++) {
        if (keepsSize) {
          System.arraycopy(upper[c], 0, resized[c], y * width, width);
        } else {
          interpolate(rows, columns, upper[c], lower[c], resized[c], y * width);
        }
      }
    }
    return resized;
  }

  private static void interpolate(
      Between rows, Between[] columns, float[] upper, float[] lower, float[] into, int start) {
    for (int x = 0; x < columns.length; x++) {
      into[start + x] = rows.down(columns[x].across(upper), columns[x].across(lower));
    }
  }
}
