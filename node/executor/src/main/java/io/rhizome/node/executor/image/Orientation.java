// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import java.awt.Rectangle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * An EXIF orientation: the rotation or flip that makes the stored image upright.
 *
 * @param value the value of the Orientation tag, 1 to 8; 1 means upright
 */
record Orientation(int value) {
  static final Orientation UPRIGHT = new Orientation(1);

  private static final int TAG = 0x0112;
  private static final int TYPE_SHORT = 3;
  private static final int HEADER_BYTES = 8;
  private static final int ENTRY_BYTES = 12;

  /** Reads the tag from EXIF data in TIFF format. Returns upright if it is absent or damaged. */
  static Orientation ofExif(ByteBuffer exif) {
    ByteBuffer tiff = exif.slice();
    if (tiff.remaining() < HEADER_BYTES) {
      return UPRIGHT;
    }
    tiff.order(tiff.get(0) == 'I' ? ByteOrder.LITTLE_ENDIAN : ByteOrder.BIG_ENDIAN);
    long directory = Integer.toUnsignedLong(tiff.getInt(4));
    if (directory > tiff.limit() - Short.BYTES) {
      return UPRIGHT;
    }
    int entries = Short.toUnsignedInt(tiff.getShort((int) directory));
    int at = (int) directory + Short.BYTES;
    for (int i = 0; i < entries && at <= tiff.limit() - ENTRY_BYTES; i++, at += ENTRY_BYTES) {
      if (Short.toUnsignedInt(tiff.getShort(at)) == TAG && tiff.getShort(at + 2) == TYPE_SHORT) {
        int value = tiff.getShort(at + 8);
        return value >= 1 && value <= 8 ? new Orientation(value) : UPRIGHT;
      }
    }
    return UPRIGHT;
  }

  /** True if the saved rows are columns of the upright image. */
  boolean swapsSides() {
    return value >= 5;
  }

  /** True if the top row of the upright image is the last saved row or column. */
  boolean reversesRows() {
    return value == 3 || value == 4 || value == 7 || value == 8;
  }

  /** True if each row of the upright image is saved from its right end. */
  boolean reversesColumns() {
    return value == 2 || value == 3 || value == 6 || value == 7;
  }

  /** Returns the part of the stored image that has {@code count} upright rows from {@code top}. */
  Rectangle savedRows(int top, int count, ImageSize upright) {
    int first = reversesRows() ? upright.height() - top - count : top;
    return swapsSides()
        ? new Rectangle(first, 0, count, upright.width())
        : new Rectangle(0, first, upright.width(), count);
  }
}
