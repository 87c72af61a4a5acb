// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import org.jspecify.annotations.Nullable;

/**
 * The upright pixels that a model's steps read. A large image is decoded in strips, so the memory
 * that a node has for it changes the time but no sample. Not thread-safe.
 */
public final class StripPixels implements Pixels {
  /** Bounds the time, because the decoder starts at the top of the file for each strip. */
  private static final int MAX_STRIPS = 16;

  private final EncodedImage image;
  private final ImageSize size;
  private final int stripRows;
  private final boolean rgb;
  private @Nullable Pixels strip;

  /** The first row of the current strip. */
  private int top;

  private StripPixels(EncodedImage image, int stripRows, boolean rgb) {
    this.image = image;
    this.size = ImageSize.of(image);
    this.stripRows = stripRows;
    this.rgb = rgb;
  }

  /** Returns an image's pixels, of which about {@code stripBytes} are in memory at once. */
  public static Pixels of(EncodedImage image, long stripBytes, boolean rgb) throws ImageException {
    int rows = stripRows(image, stripBytes);
    return rows == ImageSize.of(image).height()
        ? RasterPixels.decode(image, 1, rgb)
        : new StripPixels(image, rows, rgb);
  }

  /** Returns the heap that the result of {@link #of} takes. */
  public static long workingBytes(EncodedImage image, long stripBytes) throws ImageException {
    int absentRows = ImageSize.of(image).height() - stripRows(image, stripBytes);
    return image.workingBytes(1) - absentRows * rowBytes(image);
  }

  /** Returns the memory that the decoder takes outside the heap. */
  public static long nativeBytes(EncodedImage image, long stripBytes) {
    return image.nativeBytes(stripRows(image, stripBytes) * rowBytes(image));
  }

  private static int stripRows(EncodedImage image, long stripBytes) {
    int height = ImageSize.of(image).height();
    if (image.decodedBytes() <= stripBytes
        || (image.coding() == EncodedImage.Coding.LOSSLESS_WEBP
            && !WebpPixels.needsFfmpeg(image))) {
      return height;
    }
    int fewest = EncodedImage.reduce(height, MAX_STRIPS) + 1;
    return (int) Math.min(height, Math.max(fewest, stripBytes / rowBytes(image)));
  }

  private static long rowBytes(EncodedImage image) {
    return (long) ImageSize.of(image).width() * image.pixelBytes();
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
  public void readRow(int y, float[][] into) throws ImageException {
    if (strip == null || y < top || y >= top + strip.height()) {
      strip = null; // Two strips would exceed the reserved memory.
      // Strips overlap, because interpolation may read the previous row again.
      top = Math.max(0, y - 1);
      strip = RasterPixels.decodeRows(image, top, Math.min(stripRows, height() - top), rgb);
    }
    strip.readRow(y - top, into);
  }
}
