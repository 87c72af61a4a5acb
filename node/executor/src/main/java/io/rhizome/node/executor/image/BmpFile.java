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
 * Reads a bitmap of Windows or OS/2. ImageIO's reader would also decode embedded files and colour
 * profiles, whose sizes the header does not bound. It also refuses some ordinary files, or reads
 * them differently from Pillow.
 */
final class BmpFile {
  /** The position of the second header, which begins with its size. */
  private static final int INFO_AT = 14;

  /** The size of the oldest second header, whose sides have 16 bits. */
  private static final int CORE_BYTES = 12;

  private static final Set<Integer> INFO_SIZES = Set.of(CORE_BYTES, 40, 52, 56, 64, 108, 124);
  private static final Set<Integer> DEPTHS = Set.of(1, 4, 8, 16, 24, 32);
  private static final int DATA_OFFSET_AT = 10;
  private static final int WIDTH_AT = 18;
  private static final int HEIGHT_AT = 22;
  private static final int DEPTH_AT = 28;
  private static final int COMPRESSION_AT = 30;
  private static final int MASKS_AT = 54;
  private static final int COLOURS_AT = 46;
  private static final int RUNS_OF_8_BITS = 1;
  private static final int RUNS_OF_4_BITS = 2;
  private static final int BIT_FIELDS = 3;

  private final ByteBuffer bytes;
  private final int width;
  private final int height;
  private final boolean topDown;
  private final int depth;
  private final int rowBytes;
  private final boolean hasRuns;
  private final int paletteAt;
  private final int entryBytes;
  private final int entries;
  private final int dataAt;

  /** The bits of red, green and blue in a pixel, or in an entry of the palette. */
  private final int[] masks;

  /** Reads the headers of a file that {@link #hasHeader has them}. */
  BmpFile(ByteBuffer file) throws ImageException {
    bytes = file.slice().order(ByteOrder.LITTLE_ENDIAN);
    boolean core = bytes.getInt(INFO_AT) == CORE_BYTES;
    width = core ? bytes.getChar(WIDTH_AT) : bytes.getInt(WIDTH_AT);
    topDown = !core && bytes.getInt(HEIGHT_AT) < 0;
    height = core ? bytes.getChar(WIDTH_AT + Short.BYTES) : Math.abs(bytes.getInt(HEIGHT_AT));
    EncodedImage.requireSize(width, height, 3);
    depth = bytes.getChar(core ? DEPTH_AT - 2 * Short.BYTES : DEPTH_AT);
    int compression = core ? 0 : bytes.getInt(COMPRESSION_AT);
    hasRuns =
        (compression == RUNS_OF_8_BITS && depth == 8)
            || (compression == RUNS_OF_4_BITS && depth == 4);
    if (!DEPTHS.contains(depth) || (compression != 0 && compression != BIT_FIELDS && !hasRuns)) {
      throw new ImageException(
          "a BMP with compression %d and %d bits a pixel: send it as PNG"
              .formatted(compression, depth));
    }
    rowBytes = EncodedImage.reduce(width * depth, Integer.SIZE) * Integer.BYTES;
    paletteAt = INFO_AT + bytes.getInt(INFO_AT);
    entryBytes = core ? 3 : Integer.BYTES;
    int stated = core ? 0 : bytes.getInt(COLOURS_AT);
    entries = depth > Byte.SIZE ? 0 : stated > 0 && stated < 1 << depth ? stated : 1 << depth;
    // Some writers give the position of the palette for that of the pixels.
    int offset = bytes.getInt(DATA_OFFSET_AT);
    dataAt = offset == 0 || offset == paletteAt ? paletteAt + entries * entryBytes : offset;
    // The last row may lack its padding.
    long size = (long) rowBytes * (height - 1) + EncodedImage.reduce(width * depth, Byte.SIZE);
    if (dataAt < paletteAt || dataAt + (hasRuns ? 0 : size) > bytes.limit()) {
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
    return new EncodedImage(
        bytes, EncodedImage.Coding.BMP, width, height, 3, Colours.PLAIN, Orientation.UPRIGHT);
  }

  /** Returns every {@code step}th row and column of a region, as RGB. */
  Raster decode(Rectangle region, int step) throws ImageException {
    int columns = EncodedImage.reduce(region.width, step);
    int rows = EncodedImage.reduce(region.height, step);
    WritableRaster raster =
        Raster.createInterleavedRaster(DataBuffer.TYPE_BYTE, columns, rows, 3, null);
    byte[] row = new byte[3 * columns];
    BmpRuns runs = new BmpRuns(bytes.slice(dataAt, bytes.limit() - dataAt), width, depth);
    int[] indexes = new int[hasRuns ? width : 0];
    for (int stored = 0; stored < height; stored++) {
      for (int x = 0; x < indexes.length; x++) {
        indexes[x] = runs.next();
      }
      int y = (topDown ? stored : height - 1 - stored) - region.y;
      if (y < 0 || y >= region.height || y % step != 0) {
        continue;
      }
      for (int i = 0, x = region.x; i < columns; i++, x += step) {
        int colour = hasRuns ? entry(indexes[x]) : colour(dataAt + stored * rowBytes, x);
        for (int c = 0; c < 3; c++) {
          row[3 * i + c] = sample(colour, masks[c]);
        }
      }
      raster.setDataElements(0, y / step, columns, 1, row);
    }
    return raster;
  }

  private int colour(int rowAt, int x) {
    int at = rowAt + x * depth / Byte.SIZE;
    return switch (depth) {
      case 32 -> bytes.getInt(at);
      case 24 -> threeBytes(at);
      case 16 -> bytes.getChar(at);
      default ->
          entry(
              (bytes.get(at) >> (Byte.SIZE - depth - x * depth % Byte.SIZE)) & ((1 << depth) - 1));
    };
  }

  /** Returns a colour of the palette, or black if it has no such entry. */
  private int entry(int index) {
    return index < entries ? threeBytes(paletteAt + index * entryBytes) : 0;
  }

  private int threeBytes(int at) {
    return bytes.getChar(at) | (bytes.get(at + 2) & 0xff) << 16;
  }

  /** Stretches the masked bits to 8, and rounds down as Pillow does. */
  private static byte sample(int colour, int mask) {
    int shift = Integer.numberOfTrailingZeros(mask);
    long value = Integer.toUnsignedLong(colour & mask) >> shift;
    long brightest = Integer.toUnsignedLong(mask) >> shift;
    return (byte) (brightest == 0xff ? value : value * 0xff / brightest);
  }
}
