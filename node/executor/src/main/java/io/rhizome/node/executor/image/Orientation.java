// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import java.awt.Rectangle;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An EXIF orientation: the rotation or flip that makes the stored image upright.
 *
 * @param value the value of the Orientation tag, 1 to 8; 1 means upright
 */
record Orientation(int value) {
  static final Orientation UPRIGHT = new Orientation(1);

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

  /**
   * Collects the metadata of one file that can state its orientation. As in Pillow, the first EXIF
   * block decides. XMP counts only if that has no orientation.
   */
  static final class Tags {
    static final byte[] EXIF = {'E', 'x', 'i', 'f', 0, 0};

    /** The most metadata of one kind that is read, as in Pillow. */
    static final int MAX_BYTES = 1 << 20;

    private static final Pattern XMP_TAG = Pattern.compile("tiff:Orientation(?:=\"|>)([0-9])");
    private static final int TAG = 0x0112;
    private static final int ABSENT = -1;

    private boolean hasExif;
    private int ofExif = ABSENT;
    private int ofXmp = ABSENT;

    /** Reads EXIF data in TIFF format, with or without its heading. Ignores damaged data. */
    Tags addExif(ByteBuffer exif) {
      if (hasExif) {
        return this;
      }
      hasExif = true;
      ByteBuffer tiff = exif.slice();
      while (EncodedImage.startsWith(tiff, EXIF)) {
        tiff = tiff.position(EXIF.length).slice();
      }
      try {
        for (TiffDirectory.Entry entry : new TiffDirectory(tiff).entries()) {
          if (entry.tag() == TAG && entry.isInteger() && entry.count() > 0) {
            ofExif = entry.values(1)[0];
          }
        }
      } catch (IndexOutOfBoundsException damaged) {
        // The pixels are readable without the metadata.
      }
      return this;
    }

    void addXmp(ByteBuffer xmp) {
      ByteBuffer start = xmp.slice(xmp.position(), Math.min(xmp.remaining(), MAX_BYTES));
      Matcher tag = XMP_TAG.matcher(StandardCharsets.ISO_8859_1.decode(start));
      ofXmp = tag.find() ? Integer.parseInt(tag.group(1)) : ABSENT;
    }

    Orientation orientation() {
      int value = ofExif == ABSENT ? ofXmp : ofExif;
      return value >= 1 && value <= 8 ? new Orientation(value) : Orientation.UPRIGHT;
    }
  }
}
