// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import java.awt.Rectangle;
import java.awt.image.Raster;
import java.awt.image.WritableRaster;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HexFormat;

/**
 * Interpolates the colours of a 4:4:0 JPEG, which a camera's 4:2:2 photo becomes if it is turned
 * without loss. Pillow's libjpeg does that itself, as does that of Debian's Java. Temurin's repeats
 * each row of colours instead.
 */
final class HalfHeightChroma {
  /** A JPEG of 1 by 32 pixels. Its upper half is gray, and its lower half blue. */
  private static final String SAMPLE =
      "ffd8ffdb004300"
          + "40".repeat(64)
          + "ffc00011080020000103011200021100031100ffda000c03010002110311003f0028a0028aef03ffd9";

  private static final int LAST_GRAY_ROW = 15;

  /** True if this Java's decoder repeats the rows. */
  static final boolean IS_NEEDED = repeatsRows();

  private HalfHeightChroma() {}

  private static boolean repeatsRows() {
    ByteBuffer file = ByteBuffer.wrap(HexFormat.of().parseHex(SAMPLE));
    var image =
        new EncodedImage(
            file,
            EncodedImage.Coding.JPEG,
            1,
            32,
            3,
            Colours.HALF_HEIGHT_YCBCR,
            Orientation.UPRIGHT);
    try {
      Raster coded = RasterPixels.read(image, image.bounds(), 1, () -> {}).raster();
      return coded.getSample(0, LAST_GRAY_ROW, 1) == coded.getSample(0, 0, 1);
    } catch (IOException | ImageException e) {
      return false; // No JPEG can be read then, and the client's file will give the reason.
    }
  }

  /** Returns every {@code step}th row and column of a region, as RGB. */
  static Raster decode(EncodedImage image, Rectangle region, int step)
      throws IOException, ImageException {
    Rectangle read = new Rectangle(region);
    read.grow(0, step == 1 ? 1 : 0);
    read = read.intersection(image.bounds());
    var raster = (WritableRaster) RasterPixels.read(image, read, step, () -> {}).raster();
    int width = raster.getWidth();
    int[] above = raster.getPixels(0, 0, width, 1, (int[]) null);
    int[] row = above;
    for (int y = 0; y < raster.getHeight(); y++) {
      int[] below =
          raster.getPixels(0, Math.min(y + 1, raster.getHeight() - 1), width, 1, (int[]) null);
      int lower = (read.y + y) % 2;
      int[] nearer = lower == 1 ? below : above;
      int[] result = row.clone();
      for (int at = 0; at < row.length; at += 3) {
        for (int c = at + 1; c < at + 3 && step == 1; c++) {
          result[c] = (3 * row[c] + nearer[c] + 1 + lower) >> 2;
        }
        Colours.convertYcbcr(result, at);
      }
      raster.setPixels(0, y, width, 1, result);
      above = row;
      row = below;
    }
    return raster.createChild(
        0, region.y - read.y, width, EncodedImage.reduce(region.height, step), 0, 0, null);
  }
}
