// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import static io.rhizome.node.executor.image.EncodedImage.reduce;
import static io.rhizome.node.executor.image.JpegScans.BLOCK_SIDE;
import static io.rhizome.node.executor.image.JpegScans.KEPT;
import static io.rhizome.node.executor.image.JpegScans.MAX_SAMPLING;

import java.awt.image.DataBuffer;
import java.awt.image.Raster;
import java.awt.image.WritableRaster;
import java.io.IOException;

/**
 * Decodes a progressive JPEG at a quarter of its width and height (ITU-T T.81, annex G).
 *
 * <p>Java's reader holds all 64 coefficients of every block, even if it subsamples: up to 288 MB
 * outside the heap for 48 million pixels. The four lowest give 2 by 2 pixels.
 */
final class ProgressiveJpeg {
  /** The factor by which each side shrinks. */
  static final int STEP = 4;

  /** The mean of a half wave over half of a block, relative to the DC coefficient's weight. */
  private static final float HALF_WAVE = 0.906f;

  private ProgressiveJpeg() {}

  /** Returns an upper bound for the size of the coefficients. */
  static long workingBytes(EncodedImage image) {
    long columns = (long) reduce(image.width(), BLOCK_SIDE) + MAX_SAMPLING;
    long rows = (long) reduce(image.height(), BLOCK_SIDE) + MAX_SAMPLING;
    return columns * rows * image.pixelBytes() * KEPT.length * Short.BYTES;
  }

  /** Returns gray or RGB samples, or the four of CMYK as coded. */
  static Raster decode(EncodedImage image) throws IOException, ImageException {
    JpegScans scans = JpegScans.read(image);
    int width = reduce(image.width(), STEP);
    int height = reduce(image.height(), STEP);
    int bands = scans.components.size();
    boolean chroma = bands == 3 && scans.ycbcr;
    WritableRaster raster =
        Raster.createInterleavedRaster(DataBuffer.TYPE_BYTE, width, height, bands, null);
    int[] row = new int[width * bands];
    float[] pixel = new float[bands];
    for (int y = 0; y < height; y++) {
      for (int x = 0; x < width; x++) {
        for (int band = 0; band < bands; band++) {
          pixel[band] = sample(scans, scans.components.get(band), x, y);
        }
        if (chroma) {
          convertToRgb(pixel);
        }
        for (int band = 0; band < bands; band++) {
          row[x * bands + band] = Math.max(0, Math.min(255, Math.round(pixel[band] + 128)));
        }
      }
      raster.setPixels(0, y, width, 1, row);
    }
    return raster;
  }

  /** Converts YCbCr as JFIF defines it. */
  private static void convertToRgb(float[] pixel) {
    float luma = pixel[0];
    float blue = pixel[1];
    float red = pixel[2];
    pixel[0] = luma + 1.402f * red;
    pixel[1] = luma - 0.344136f * blue - 0.714136f * red;
    pixel[2] = luma + 1.772f * blue;
  }

  /** Returns a component's value, from -128 to 127, at a pixel of the reduced image. */
  private static float sample(JpegScans scans, JpegScans.Component component, int x, int y) {
    int column = x * component.across / scans.maxAcross;
    int row = y * component.down / scans.maxDown;
    int at = component.block(row / 2, column / 2);
    float across = column % 2 == 0 ? HALF_WAVE : -HALF_WAVE;
    float down = row % 2 == 0 ? HALF_WAVE : -HALF_WAVE;
    short[] block = component.coefficients;
    int[] steps = scans.quantisation[component.quantisation];
    return (block[at] * steps[KEPT[0]]
            + across * block[at + 1] * steps[KEPT[1]]
            + down * block[at + 2] * steps[KEPT[2]]
            + across * down * block[at + 3] * steps[KEPT[3]])
        / BLOCK_SIDE;
  }
}
