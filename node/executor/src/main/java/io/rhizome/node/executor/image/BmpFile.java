// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import java.awt.Rectangle;
import java.awt.image.DataBuffer;
import java.awt.image.Raster;
import java.awt.image.WritableRaster;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Set;

/**
 * Reads an uncompressed Windows bitmap. ImageIO's reader would also decode embedded files and
 * colour profiles, whose sizes the header does not bound.
 */
final class BmpFile {
  /** The position of the second header, which begins with its size. */
  private static final int INFO_AT = 14;

  private static final Set<Integer> INFO_SIZES = Set.of(40, 52, 56, 64, 108, 124);
  private static final Set<Integer> DEPTHS = Set.of(1, 4, 8, 16, 24, 32);
  private static final int DATA_OFFSET_AT = 10;
  private static final int WIDTH_AT = 18;
  private static final int HEIGHT_AT = 22;
  private static final int DEPTH_AT = 28;
  private static final int COMPRESSION_AT = 30;
  private static final int MASKS_AT = 54;
  private static final int BIT_FIELDS = 3;

  private final ByteBuffer bytes;
  private final int width;
  private final int height;
  private final boolean topDown;
  private final int depth;
  private final int rowBytes;
  private final int paletteAt;
  private final int dataAt;

  /** The bits of red, green and blue in a pixel, or in an entry of the palette. */
  private final int[] masks;

  /** Reads the headers of a file that {@link #hasHeader has them}. */
  BmpFile(ByteBuffer file) throws ImageException {
    bytes = file.slice().order(ByteOrder.LITTLE_ENDIAN);
    width = bytes.getInt(WIDTH_AT);
    topDown = bytes.getInt(HEIGHT_AT) < 0;
    height = Math.abs(bytes.getInt(HEIGHT_AT));
    EncodedImage.requireSize(width, height, 3);
    depth = bytes.getChar(DEPTH_AT);
    int compression = bytes.getInt(COMPRESSION_AT);
    if (!DEPTHS.contains(depth) || (compression != 0 && compression != BIT_FIELDS)) {
      throw new ImageException(
          "a BMP with compression %d and %d bits a pixel: send it as PNG"
              .formatted(compression, depth));
    }
    rowBytes = EncodedImage.reduce(width * depth, Integer.SIZE) * Integer.BYTES;
    paletteAt = INFO_AT + bytes.getInt(INFO_AT);
    dataAt = bytes.getInt(DATA_OFFSET_AT);
    if (dataAt < paletteAt || dataAt + (long) rowBytes * height > bytes.limit()) {
      throw new ImageException("a BMP that ends early");
    }
    masks = depth == 16 ? new int[] {0x7c00, 0x3e0, 0x1f} : new int[] {0xff0000, 0xff00, 0xff};
    for (int c = 0; compression == BIT_FIELDS && c < masks.length; c++) {
      masks[c] = bytes.getInt(MASKS_AT + c * Integer.BYTES);
      if (masks[c] == 0) {
        throw new ImageException("a damaged BMP: a colour has no bits");
      }
    }
  }

  /** Tells a bitmap from a text that begins with the same two letters, such as "BMW". */
  static boolean hasHeader(ByteBuffer file) {
    return file.remaining() >= INFO_AT + Integer.BYTES
        && INFO_SIZES.contains(file.slice().order(ByteOrder.LITTLE_ENDIAN).getInt(INFO_AT));
  }

  EncodedImage image() {
    return new EncodedImage(bytes, EncodedImage.Coding.BMP, width, height, 3, Orientation.UPRIGHT);
  }

  /** Returns every {@code step}th row and column of a region, as RGB. */
  Raster decode(Rectangle region, int step) {
    int columns = EncodedImage.reduce(region.width, step);
    int rows = EncodedImage.reduce(region.height, step);
    WritableRaster raster =
        Raster.createInterleavedRaster(DataBuffer.TYPE_BYTE, columns, rows, 3, null);
    byte[] row = new byte[3 * columns];
    for (int i = 0; i < rows; i++) {
      int y = region.y + i * step;
      int rowAt = dataAt + (topDown ? y : height - 1 - y) * rowBytes;
      for (int x = 0; x < columns; x++) {
        int colour = colour(rowAt, region.x + x * step);
        for (int c = 0; c < 3; c++) {
          row[3 * x + c] = sample(colour, masks[c]);
        }
      }
      raster.setDataElements(0, i, columns, 1, row);
    }
    return raster;
  }

  private int colour(int rowAt, int x) {
    int at = rowAt + x * depth / Byte.SIZE;
    return switch (depth) {
      case 32 -> bytes.getInt(at);
      case 24 -> bytes.getChar(at) | (bytes.get(at + 2) & 0xff) << 16;
      case 16 -> bytes.getChar(at);
      default -> {
        int index =
            (bytes.get(at) >> (Byte.SIZE - depth - x * depth % Byte.SIZE)) & ((1 << depth) - 1);
        int entryAt = paletteAt + index * Integer.BYTES;
        yield entryAt + Integer.BYTES <= dataAt ? bytes.getInt(entryAt) : 0;
      }
    };
  }

  /** Stretches the masked bits to 8, and rounds down as Pillow does. */
  private static byte sample(int colour, int mask) {
    int shift = Integer.numberOfTrailingZeros(mask);
    long value = Integer.toUnsignedLong(colour & mask) >> shift;
    long brightest = Integer.toUnsignedLong(mask) >> shift;
    return (byte) (brightest == 0xff ? value : value * 0xff / brightest);
  }
}
