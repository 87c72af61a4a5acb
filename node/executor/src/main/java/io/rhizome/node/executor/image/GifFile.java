// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import java.awt.Rectangle;
import java.awt.image.DataBuffer;
import java.awt.image.DataBufferByte;
import java.awt.image.IndexColorModel;
import java.awt.image.Raster;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Reads the first frame of a GIF. ImageIO's reader would not place the frame on its canvas, and
 * would not report missing pixels. It also refuses some ordinary files, or reads them differently
 * from Pillow.
 */
final class GifFile {
  private static final int SIGNATURE_BYTES = 6;
  private static final int EXTENSION = 0x21;
  private static final int TRAILER = 0x3b;
  private static final int FRAME = 0x2c;
  private static final byte GRAPHIC_CONTROL = (byte) 0xf9;
  private static final int HAS_PALETTE = 0x80;
  private static final int INTERLACED = 0x40;
  private static final int COLOURS = 256;

  /** The first row of each pass, and the distance between its rows. */
  private static final int[][] INTERLACED_PASSES = {{0, 8}, {4, 8}, {2, 4}, {1, 2}};

  private static final int[][] SINGLE_PASS = {{0, 1}};

  private final ByteBuffer in;
  private final byte[] palette = new byte[3 * COLOURS];
  private final Rectangle frame;
  private final int[][] passes;
  private final EncodedImage image;

  /** The colour around the frame. As in Pillow, it is the transparent one, or else the first. */
  private byte background;

  /** Reads a file with a GIF signature up to its first pixels. */
  GifFile(ByteBuffer file) throws ImageException {
    in = file.slice().order(ByteOrder.LITTLE_ENDIAN);
    skip(SIGNATURE_BYTES);
    int width = in.getChar();
    int height = in.getChar();
    int canvasFlags = in.get();
    skip(2);
    for (int i = 0; i < palette.length; i++) {
      palette[i] = (byte) (i / 3); // A file without a palette is gray.
    }
    readPalette(canvasFlags);
    for (int block = in.get(); block != FRAME; block = in.get()) {
      if (block == TRAILER) {
        throw new ImageException("a damaged GIF: it has no image");
      }
      if (block == EXTENSION) {
        readExtension();
      }
    }
    frame = new Rectangle(in.getChar(), in.getChar(), in.getChar(), in.getChar());
    int frameFlags = in.get();
    readPalette(frameFlags);
    passes = (frameFlags & INTERLACED) == 0 ? SINGLE_PASS : INTERLACED_PASSES;
    width = Math.max(width, frame.x + frame.width);
    height = Math.max(height, frame.y + frame.height);
    EncodedImage.requireSize(frame.width, frame.height, 1);
    EncodedImage.requireSize(width, height, 1);
    image =
        new EncodedImage(
            file, EncodedImage.Coding.GIF, width, height, 1, Colours.PLAIN, Orientation.UPRIGHT);
  }

  private void readPalette(int flags) {
    if ((flags & HAS_PALETTE) != 0) {
      Arrays.fill(palette, (byte) 0);
      in.get(palette, 0, 3 * (2 << (flags & 7)));
    }
  }

  private void readExtension() {
    // Graphic control has its length, flags, two bytes of delay, and the transparent colour.
    if (in.get() == GRAPHIC_CONTROL && (in.get(in.position() + 1) & 1) != 0) {
      background = in.get(in.position() + 4);
    }
    for (int length = in.get() & 0xff; length > 0; length = in.get() & 0xff) {
      skip(length);
    }
  }

  private void skip(int count) {
    in.position(Math.min(in.limit(), in.position() + count));
  }

  EncodedImage image() {
    return image;
  }

  /** Returns every {@code step}th row and column of a region. */
  RasterPixels.Decoded decode(Rectangle region, int step) throws IOException {
    int columns = EncodedImage.reduce(region.width, step);
    int rows = EncodedImage.reduce(region.height, step);
    Raster raster = Raster.createInterleavedRaster(DataBuffer.TYPE_BYTE, columns, rows, 1, null);
    byte[] kept = ((DataBufferByte) raster.getDataBuffer()).getData();
    byte[] row = new byte[image.width()];
    Arrays.fill(kept, background);
    Arrays.fill(row, background);
    GifCodes codes = new GifCodes(in.slice());
    for (int[] pass : passes) {
      for (int line = pass[0]; line < frame.height; line += pass[1]) {
        codes.read(row, frame.x, frame.width);
        int y = frame.y + line - region.y;
        if (y >= 0 && y < region.height && y % step == 0) {
          int start = y / step * columns;
          for (int x = 0; x < columns; x++) {
            kept[start + x] = row[region.x + x * step];
          }
        }
      }
    }
    return new RasterPixels.Decoded(
        raster, new IndexColorModel(Byte.SIZE, COLOURS, palette, 0, false));
  }
}
