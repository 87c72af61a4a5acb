// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import java.awt.Rectangle;
import java.awt.image.DataBuffer;
import java.awt.image.Raster;
import java.awt.image.WritableRaster;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Decodes a TIFF whose strips or tiles are JPEG files. ImageIO's reader would trust the sizes that
 * those declare, and would guess their colours.
 */
final class TiffJpegs {
  private static final int MARKER_BYTES = 2;

  private final TiffFile tiff;
  private final ByteBuffer tables;
  private final boolean ycbcr;

  /** Takes a JPEG without an image that has the tables of all pieces, or an empty buffer. */
  TiffJpegs(TiffFile tiff, ByteBuffer tables, boolean ycbcr) {
    this.tiff = tiff;
    this.tables = tables;
    this.ycbcr = ycbcr;
  }

  /** Returns every {@code step}th row and column of a region. */
  Raster decode(Rectangle region, int step) throws IOException, ImageException {
    WritableRaster raster =
        Raster.createInterleavedRaster(
            DataBuffer.TYPE_BYTE,
            EncodedImage.reduce(region.width, step),
            EncodedImage.reduce(region.height, step),
            tiff.image().pixelBytes(),
            null);
    for (int i = 0; i < tiff.pieces(); i++) {
      Rectangle piece = tiff.bounds(i);
      Rectangle shared = piece.intersection(region);
      int column = EncodedImage.reduce(shared.x - region.x, step);
      int row = EncodedImage.reduce(shared.y - region.y, step);
      Rectangle wanted =
          shared.intersection(
              new Rectangle(
                  region.x + column * step, region.y + row * step, region.width, region.height));
      if (!shared.isEmpty() && !wanted.isEmpty()) {
        wanted.translate(-piece.x, -piece.y);
        raster.setRect(column, row, decode(jpeg(i), wanted, step));
      }
    }
    return raster;
  }

  private static Raster decode(EncodedImage jpeg, Rectangle region, int step)
      throws IOException, ImageException {
    return jpeg.colours() == Colours.HALF_HEIGHT_YCBCR
        ? HalfHeightChroma.decode(jpeg, region, step)
        : RasterPixels.read(jpeg, region, step, () -> {}).raster();
  }

  private EncodedImage jpeg(int index) throws ImageException {
    ByteBuffer coded = tiff.coded(index);
    ByteBuffer file = JpegFile.header(ycbcr, tables.remaining() + coded.remaining());
    if (tables.hasRemaining()) {
      file.put(tables.slice(MARKER_BYTES, tables.remaining() - 2 * MARKER_BYTES));
    }
    file.put(coded.position(MARKER_BYTES)).flip();
    EncodedImage jpeg = new JpegFile(file, null).walk();
    Rectangle piece = tiff.bounds(index);
    if (jpeg.pixelBytes() != tiff.image().pixelBytes()
        || !jpeg.bounds()
            .contains(new Rectangle(piece.intersection(tiff.image().bounds()).getSize()))
        || jpeg.width() > piece.width
        || jpeg.height() > piece.height) {
      throw new ImageException("a damaged TIFF: a JPEG in it does not match its strip or tile");
    }
    return jpeg;
  }
}
