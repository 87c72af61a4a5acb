// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import java.awt.image.BufferedImage;
import java.io.IOException;
import java.nio.ByteBuffer;

/** An image as a detector sees it, for cutting out boxes. Immutable. */
public final class UprightImage {
  /** A larger image is reduced while it is decoded. A frame of 2,560 by 1,440 pixels fits. */
  private static final long MAX_DECODED_BYTES = 12 << 20;

  /** The colours of the reduced image as 0xRRGGBB, row by row. */
  private final int[] colours;

  private final int step;
  private final int width;
  private final int height;

  private UprightImage(Pixels pixels, int step) throws ImageException {
    this.step = step;
    width = pixels.width();
    height = pixels.height();
    colours = new int[width * height];
    float[][] row = new float[3][pixels.width()];
    for (int y = 0; y < pixels.height(); y++) {
      pixels.readRow(y, row);
      for (int x = 0; x < pixels.width(); x++) {
        colours[y * pixels.width() + x] =
            (int) row[0][x] << 16 | (int) row[1][x] << 8 | (int) row[2][x];
      }
    }
  }

  /** Decodes an image file. Blocks. */
  public static UprightImage decode(ByteBuffer file) throws ImageException {
    EncodedImage image = EncodedImage.parse(file);
    // Gray pixels take as much memory here as coloured ones.
    int step = image.stepWithin(MAX_DECODED_BYTES * Math.min(3, image.pixelBytes()) / 3);
    return new UprightImage(RasterPixels.decode(image, step, true), step);
  }

  /**
   * Returns a box as a JPEG of at least one pixel. The edges are in pixels of the original, and are
   * moved into the image if they lie outside.
   */
  public byte[] crop(int xmin, int ymin, int xmax, int ymax) throws IOException {
    int left = clamp(xmin / step, 0, width - 1);
    int top = clamp(ymin / step, 0, height - 1);
    int right = clamp(xmax / step, left + 1, width);
    int bottom = clamp(ymax / step, top + 1, height);
    BufferedImage box = new BufferedImage(right - left, bottom - top, BufferedImage.TYPE_INT_RGB);
    int[] row = new int[box.getWidth()];
    for (int y = top; y < bottom; y++) {
      System.arraycopy(colours, y * width + left, row, 0, row.length);
      box.getRaster().setDataElements(0, y - top, row.length, 1, row);
    }
    return JpegEncoder.encode(box);
  }

  private static int clamp(int value, int least, int most) {
    return Math.max(least, Math.min(most, value));
  }
}
