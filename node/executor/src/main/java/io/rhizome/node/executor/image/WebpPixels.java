// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import com.sun.management.ThreadMXBean;
import java.awt.Rectangle;
import java.awt.image.DataBuffer;
import java.awt.image.DataBufferByte;
import java.awt.image.Raster;
import java.awt.image.WritableRaster;
import java.io.IOException;
import java.lang.management.ManagementFactory;

/**
 * Decodes WebP. The reader of TwelveMonkeys takes about 40 bytes of heap for each pixel, with or
 * without subsampling. Images above a million pixels therefore go to {@link Ffmpeg}.
 */
final class WebpPixels {
  private static final int MAX_SMALL_PIXELS = 1 << 20;
  private static final int READER_BYTES_PER_PIXEL = 40;

  /** The memory for the code tables of a lossless image. */
  private static final int TABLE_BYTES = 4 << 20;

  private WebpPixels() {}

  static boolean isSmall(EncodedImage image) {
    return codedPixels(image) <= MAX_SMALL_PIXELS;
  }

  /** Returns the heap that the reader takes for a small image. */
  static long workingBytes(EncodedImage image) {
    return READER_BYTES_PER_PIXEL * codedPixels(image) + TABLE_BYTES;
  }

  /** Counts whole blocks of 16 by 16 pixels. */
  private static long codedPixels(EncodedImage image) {
    return 256L * EncodedImage.reduce(image.width(), 16) * EncodedImage.reduce(image.height(), 16);
  }

  /** Decodes all of a small image, or a region of a large one, which shrinks by {@code step}. */
  static Raster decode(EncodedImage image, Rectangle region, int step)
      throws IOException, ImageException {
    if (!isSmall(image)) {
      return decodeLarge(image, region, step);
    }
    boolean lossless = image.coding() == EncodedImage.Coding.LOSSLESS_WEBP;
    Runnable check = lossless ? allocationLimit(workingBytes(image)) : () -> {};
    return RasterPixels.read(image, image.bounds(), 1, check).raster();
  }

  /**
   * Returns a check that fails once this thread has allocated that much. A small lossless file can
   * declare enough code tables to fill the heap, and the reader has no limit for them.
   */
  private static Runnable allocationLimit(long bytes) {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long[] start = {-1};
    return () -> {
      long allocated = threads.getCurrentThreadAllocatedBytes();
      start[0] = start[0] < 0 ? allocated : start[0];
      if (allocated - start[0] > bytes) {
        throw new IllegalStateException("its code tables are too large");
      }
    };
  }

  private static Raster decodeLarge(EncodedImage image, Rectangle region, int step)
      throws ImageException {
    int width = EncodedImage.reduce(region.width, step);
    int height = EncodedImage.reduce(region.height, step);
    WritableRaster raster =
        Raster.createInterleavedRaster(DataBuffer.TYPE_BYTE, width, height, 3, null);
    byte[] samples = ((DataBufferByte) raster.getDataBuffer()).getData();
    // The crop comes last, so that its edges do not change how colours are interpolated.
    String options =
        "-frames:v 1 -vf scale=%s:%s:flags=area+accurate_rnd+full_chroma_int,format=rgb24,crop=%s:%s:%s:%s -f rawvideo"
            .formatted(
                EncodedImage.reduce(image.width(), step),
                EncodedImage.reduce(image.height(), step),
                width,
                height,
                region.x / step,
                region.y / step);
    try {
      if (Ffmpeg.INSTALLED.convert(image.stripped(), "-f webp_pipe", options, samples)
          < samples.length) {
        throw new IOException("it is damaged");
      }
      return raster;
    } catch (IOException e) {
      throw new ImageException("a WebP of more than a million pixels: " + e.getMessage(), e);
    }
  }
}
