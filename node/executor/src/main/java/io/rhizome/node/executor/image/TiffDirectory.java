// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;

/**
 * The first directory of a TIFF, a BigTIFF or an EXIF block. Methods throw {@link
 * IndexOutOfBoundsException} if an offset lies outside the bytes.
 */
final class TiffDirectory {
  static final short SHORT = 3;
  static final short LONG = 4;

  private static final int BIG_TIFF = 43;
  private static final int MAX_ENTRIES = 1 << 16;

  private final ByteBuffer bytes;

  /** The size of an offset, of a count, and of the values that an entry holds itself. */
  private final int offsetBytes;

  TiffDirectory(ByteBuffer file) {
    bytes = file.slice();
    bytes.order(bytes.get(0) == 'I' ? ByteOrder.LITTLE_ENDIAN : ByteOrder.BIG_ENDIAN);
    offsetBytes = bytes.getChar(2) == BIG_TIFF ? Long.BYTES : Integer.BYTES;
  }

  ByteOrder order() {
    return bytes.order();
  }

  /** Returns the entries that lie within the bytes. */
  List<Entry> entries() {
    int at = unsigned(offsetBytes, offsetBytes);
    int countBytes = offsetBytes == Long.BYTES ? Long.BYTES : Short.BYTES;
    int count = Math.min(MAX_ENTRIES, unsigned(at, countBytes));
    int entryBytes = 2 * Short.BYTES + 2 * offsetBytes;
    List<Entry> entries = new ArrayList<>();
    for (at += countBytes; entries.size() < count && at <= bytes.limit() - entryBytes; ) {
      entries.add(new Entry(at));
      at += entryBytes;
    }
    return entries;
  }

  /** Reads a number of that many bytes. One that exceeds an int becomes the largest int. */
  private int unsigned(int at, int size) {
    long value =
        switch (size) {
          case Byte.BYTES -> bytes.get(at) & 0xff;
          case Short.BYTES -> bytes.getChar(at);
          case Integer.BYTES -> bytes.getInt(at);
          default -> bytes.getLong(at);
        };
    return value < 0 || value > Integer.MAX_VALUE ? Integer.MAX_VALUE : (int) value;
  }

  /** A tag with its values. */
  final class Entry {
    private final int at;

    private Entry(int at) {
      this.at = at;
    }

    int tag() {
      return bytes.getChar(at);
    }

    int count() {
      return unsigned(at + 2 * Short.BYTES, offsetBytes);
    }

    boolean isInteger() {
      return valueBytes() > 0;
    }

    /** Returns the first values of an entry that {@link #isInteger}. */
    int[] values(int count) {
      int[] values = new int[count];
      for (int i = 0, from = start(); i < count; i++, from += valueBytes()) {
        values[i] = unsigned(from, valueBytes());
      }
      return values;
    }

    /** Returns the values of an entry that holds bytes or text. */
    ByteBuffer data() {
      return bytes.slice(start(), count());
    }

    private int start() {
      int field = at + 2 * Short.BYTES + offsetBytes;
      long size = (long) count() * Math.max(1, valueBytes());
      return size <= offsetBytes ? field : unsigned(field, offsetBytes);
    }

    /** Returns the size of a whole number by its type, signed or not; 0 for other types. */
    private int valueBytes() {
      return switch (bytes.getShort(at + Short.BYTES)) {
        case 1, 6 -> Byte.BYTES;
        case SHORT, 8 -> Short.BYTES;
        case LONG, 9 -> Integer.BYTES;
        case 16, 17 -> Long.BYTES;
        default -> 0;
      };
    }
  }
}
