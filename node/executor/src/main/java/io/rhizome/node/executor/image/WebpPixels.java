// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import com.luciad.imageio.webp.WebPImageReaderSpi;
import com.luciad.imageio.webp.WebPReadParam;
import com.sun.management.ThreadMXBean;
import io.rhizome.node.executor.Ffmpeg;
import io.rhizome.node.executor.image.EncodedImage.Coding;
import java.awt.Rectangle;
import java.awt.image.DataBuffer;
import java.awt.image.DataBufferByte;
import java.awt.image.Raster;
import java.awt.image.WritableRaster;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import javax.imageio.ImageReader;

/**
 * Decodes WebP. Only libwebp gives Pillow's pixels for a lossy image. Its memory for a lossless one
 * has no bound, so that goes to the reader of TwelveMonkeys. That takes about 40 bytes of heap for
 * each pixel, so lossless images above a million pixels go to {@link Ffmpeg}.
 */
final class WebpPixels {
  private static final int MAX_SMALL_PIXELS = 1 << 20;
  private static final int READER_BYTES_PER_PIXEL = 40;

  /** The memory for the code tables of a lossless image. */
  private static final int TABLE_BYTES = 4 << 20;

  /** The pixels around a region of a lossy image from which its colours are interpolated. */
  private static final int MARGIN = 2;

  private WebpPixels() {}

  static boolean needsFfmpeg(EncodedImage image) {
    return image.coding() == Coding.LOSSLESS_WEBP && codedPixels(image) > MAX_SMALL_PIXELS;
  }

  static boolean isNative(ImageReader reader) {
    return reader.getOriginatingProvider() instanceof WebPImageReaderSpi;
  }

  /** Returns the heap that the reader takes besides the pixels. */
  static long workingBytes(EncodedImage image) {
    if (image.coding() == Coding.LOSSY_WEBP) {
      long longer = Math.max(image.width(), image.height());
      return image.file().remaining() + 3 * MARGIN * longer * image.pixelBytes();
    }
    return needsFfmpeg(image) ? 0 : READER_BYTES_PER_PIXEL * codedPixels(image) + TABLE_BYTES;
  }

  /** Counts whole blocks of 16 by 16 pixels. */
  private static long codedPixels(EncodedImage image) {
    return 256L * EncodedImage.reduce(image.width(), 16) * EncodedImage.reduce(image.height(), 16);
  }

  /**
   * Decodes a region. Only a lossy image shrinks by {@code step}; a small lossless one is decoded
   * whole.
   */
  static Raster decode(EncodedImage image, Rectangle region, int step)
      throws IOException, ImageException {
    if (image.coding() == Coding.LOSSY_WEBP) {
      return decodeLossy(image, region, step);
    }
    if (needsFfmpeg(image)) {
      return decodeLarge(image, region);
    }
    return RasterPixels.read(image, image.bounds(), 1, allocationLimit(workingBytes(image)))
        .raster();
  }

  private static Raster decodeLossy(EncodedImage image, Rectangle region, int step)
      throws IOException, ImageException {
    // Colours have half the resolution, so a crop begins at an even pixel.
    Rectangle crop =
        new Rectangle(region.x & ~1, region.y & ~1, region.width + 1, region.height + 1);
    crop.grow(MARGIN, MARGIN);
    crop = crop.intersection(image.bounds());
    int width = EncodedImage.reduce(region.width, step);
    int height = EncodedImage.reduce(region.height, step);
    try (var in = new BufferImageInputStream(image.stripped(), () -> {})) {
      WebPReadParam options = new WebPReadParam();
      options.setUseCropping(true);
      options.setCropLeft(crop.x);
      options.setCropTop(crop.y);
      options.setCropWidth(crop.width);
      options.setCropHeight(crop.height);
      options.setUseScaling(step > 1);
      options.setScaledWidth(EncodedImage.reduce(crop.width, step));
      options.setScaledHeight(EncodedImage.reduce(crop.height, step));
      ImageReader reader = new WebPImageReaderSpi().createReaderInstance();
      reader.setInput(in);
      return reader
          .read(0, options)
          .getRaster()
          .createChild(
              (region.x - crop.x) / step, (region.y - crop.y) / step, width, height, 0, 0, null);
    } catch (LinkageError e) {
      throw new ImageException(
          "a WebP, whose decoder this node cannot load: let it write and run files in its temporary"
              + " directory, and restart it",
          new Ffmpeg.UnavailableException("libwebp is not loaded", e));
    }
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

  private static Raster decodeLarge(EncodedImage image, Rectangle region) throws ImageException {
    WritableRaster raster =
        Raster.createInterleavedRaster(DataBuffer.TYPE_BYTE, region.width, region.height, 3, null);
    byte[] samples = ((DataBufferByte) raster.getDataBuffer()).getData();
    String options =
        "-frames:v 1 -vf crop=%s:%s:%s:%s,format=rgb24 -f rawvideo"
            .formatted(region.width, region.height, region.x, region.y);
    try {
      if (Ffmpeg.INSTALLED.convert(image.stripped(), "-f webp_pipe", options, samples)
          < samples.length) {
        throw new IOException("it is damaged");
      }
      return raster;
    } catch (IOException e) {
      throw new ImageException(
          "a lossless WebP of more than a million pixels: " + e.getMessage(), e);
    }
  }
}
