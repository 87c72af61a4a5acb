// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

/**
 * A frame at any size. Each row is scaled and converted as it is read, so no copy of the frame
 * exists. Brightness is interpolated between the four neighbours, as {@link NeighbourResampling}
 * does. Colour comes from the nearest sample, because the frame has it at half its size only.
 */
public final class YuvPixels implements Pixels {
  private final YuvImage image;
  private final ImageSize size;
  private final boolean rgb;

  /** For each column, its two neighbours in the frame, and the weight of the right one. */
  private final int[] lefts;

  private final int[] rights;
  private final float[] weights;

  /** For each column, its sample in the planes U and V. */
  private final int[] nearest;

  private final byte[] upper;
  private final byte[] lower;

  public YuvPixels(YuvImage image, ImageSize size, boolean rgb) {
    this.image = image;
    this.size = size;
    this.rgb = rgb;
    upper = new byte[image.width()];
    lower = new byte[image.width()];
    lefts = new int[size.width()];
    rights = new int[size.width()];
    weights = new float[size.width()];
    nearest = new int[size.width()];
    for (int x = 0; x < size.width(); x++) {
      float centre = centre(x, image.width(), size.width());
      lefts[x] = (int) centre;
      rights[x] = Math.min(image.width() - 1, lefts[x] + 1);
      weights[x] = centre - lefts[x];
      nearest[x] = Math.round(centre) / 2;
    }
  }

  /** Returns the position in the frame of the centre of a scaled pixel. */
  private static float centre(int position, int from, int to) {
    return (float) Math.max(0, (position + 0.5) * from / to - 0.5);
  }

  /**
   * Resizes a frame with antialiasing: {@code [channel][y * width + x]}, 0 to 255. The planes are
   * resized first, so only the pixels of the result are converted.
   */
  public static float[][] resize(YuvImage image, Resampling.Target target, boolean rgb) {
    float[][] channels = new float[rgb ? 3 : 1][];
    for (int plane = 0; plane < channels.length; plane++) {
      ImageSize size = new ImageSize(image.height(plane), image.width(plane));
      Resampling resampling = new Resampling(size, Orientation.UPRIGHT, 1, target);
      byte[] row = new byte[size.width()];
      for (int y = 0; y < size.height(); y++) {
        image.readRow(plane, y, row);
        resampling.accept(row);
      }
      channels[plane] = resampling.result()[0];
    }
    image.colours().convert(channels);
    return channels;
  }

  @Override
  public int width() {
    return size.width();
  }

  @Override
  public int height() {
    return size.height();
  }

  @Override
  public int channels() {
    return rgb ? 3 : 1;
  }

  @Override
  public void readRow(int y, float[][] into) {
    float centre = centre(y, image.height(), size.height());
    int top = (int) centre;
    image.readRow(0, top, upper);
    image.readRow(0, Math.min(image.height() - 1, top + 1), lower);
    interpolate(centre - top, into[0]);
    for (int plane = 1; plane < channels(); plane++) {
      image.readRow(plane, Math.round(centre) / 2, upper);
      pick(into[plane]);
    }
    image.colours().convert(into);
  }

  private void interpolate(float down, float[] into) {
    for (int x = 0; x < into.length; x++) {
      int topLeft = upper[lefts[x]] & 0xff;
      int bottomLeft = lower[lefts[x]] & 0xff;
      float above = topLeft + weights[x] * ((upper[rights[x]] & 0xff) - topLeft);
      float below = bottomLeft + weights[x] * ((lower[rights[x]] & 0xff) - bottomLeft);
      into[x] = above + down * (below - above);
    }
  }

  private void pick(float[] into) {
    for (int x = 0; x < into.length; x++) {
      into[x] = upper[nearest[x]] & 0xff;
    }
  }
}
