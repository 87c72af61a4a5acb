// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;

/**
 * Checks the first page of a TIFF. ImageIO's reader allocates whatever a tag asks for, so it gets a
 * copy of the file with a new directory, which has only the checked tags.
 */
final class TiffFile {
  /** The reader expands a whole strip or tile at once. Both are called pieces here. */
  private static final long MAX_PIECE_BYTES = 16 << 20;

  private static final int MAX_VALUES = 1 << 16;

  /** The most that the reader's table of LZW strings can take. */
  private static final int LZW_TABLE_BYTES = 8 << 20;

  private static final int DIRECTORY_OFFSET_AT = 4;
  private static final int ENTRY_BYTES = 12;
  private static final short SHORT = 3;
  private static final short LONG = 4;
  private static final int LZW = 5;
  private static final int RGB = 2;
  private static final int PALETTE = 3;

  /** The tags that decoding needs, with the type that they are written in, and supported values. */
  private enum Tag {
    IMAGE_WIDTH(256, LONG),
    IMAGE_LENGTH(257, LONG),
    BITS_PER_SAMPLE(258, SHORT, 1, 2, 4, 8, 16),
    /** None, three codings of fax, LZW, Deflate under two numbers, and PackBits. */
    COMPRESSION(259, SHORT, 1, 2, 3, 4, LZW, 8, 32946, 32773),
    /** 0 and 1 are gray. */
    PHOTOMETRIC_INTERPRETATION(262, SHORT, 0, 1, RGB, PALETTE),
    FILL_ORDER(266, SHORT, 1, 2),
    STRIP_OFFSETS(273, LONG),
    SAMPLES_PER_PIXEL(277, SHORT, 1, 2, 3, 4),
    ROWS_PER_STRIP(278, LONG),
    STRIP_BYTE_COUNTS(279, LONG),
    PLANAR_CONFIGURATION(284, SHORT, 1, 2),
    T4_OPTIONS(292, LONG),
    T6_OPTIONS(293, LONG),
    PREDICTOR(317, SHORT, 1, 2),
    COLOR_MAP(320, SHORT),
    TILE_WIDTH(322, LONG),
    TILE_LENGTH(323, LONG),
    TILE_OFFSETS(324, LONG),
    TILE_BYTE_COUNTS(325, LONG),
    /** Excludes alpha that the colours were multiplied by. */
    EXTRA_SAMPLES(338, SHORT, 0, 2),
    /** Unsigned whole numbers. */
    SAMPLE_FORMAT(339, SHORT, 1);

    final int number;
    final short type;

    @SuppressWarnings("ImmutableEnumChecker") // Never written.
    private final int[] supported;

    Tag(int number, short type, int... supported) {
      this.number = number;
      this.type = type;
      this.supported = supported;
    }

    boolean supports(int value) {
      return supported.length == 0 || Arrays.stream(supported).anyMatch(known -> known == value);
    }
  }

  private final ByteBuffer bytes;
  private final Map<Tag, int[]> fields = new EnumMap<>(Tag.class);
  private final EncodedImage image;
  private final boolean tiled;
  private final long pieceBytes;

  /** The position and the coded size of each piece. */
  private final int[] offsets;

  private final int[] lengths;

  /** Reads the first directory of a file with a TIFF signature. */
  TiffFile(ByteBuffer file) throws ImageException {
    bytes = file.slice();
    bytes.order(bytes.get(0) == 'I' ? ByteOrder.LITTLE_ENDIAN : ByteOrder.BIG_ENDIAN);
    int directory = bytes.getInt(DIRECTORY_OFFSET_AT);
    for (int i = 0; i < bytes.getChar(directory); i++) {
      int at = directory + Short.BYTES + i * ENTRY_BYTES;
      for (Tag tag : Tag.values()) {
        if (tag.number == bytes.getChar(at) && !fields.containsKey(tag)) {
          fields.put(tag, readValues(tag, at));
        }
      }
    }
    int width = required(Tag.IMAGE_WIDTH)[0];
    int height = required(Tag.IMAGE_LENGTH)[0];
    int pixelBits = checkSamples();
    int pixelBytes = EncodedImage.reduce(pixelBits, Byte.SIZE);
    EncodedImage.requireSize(width, height, pixelBytes);
    image =
        new EncodedImage(
            file, EncodedImage.Coding.TIFF, width, height, pixelBytes, Orientation.ofExif(file));
    tiled = fields.containsKey(Tag.TILE_WIDTH);
    offsets = required(tiled ? Tag.TILE_OFFSETS : Tag.STRIP_OFFSETS);
    lengths = required(tiled ? Tag.TILE_BYTE_COUNTS : Tag.STRIP_BYTE_COUNTS);
    pieceBytes = checkPieces(width, height, pixelBits);
  }

  private int[] readValues(Tag tag, int entryAt) throws ImageException {
    short type = bytes.getShort(entryAt + 2);
    int count = bytes.getInt(entryAt + 4);
    if ((type != SHORT && type != LONG) || count < 1 || count > MAX_VALUES) {
      throw unsupported("%d values of type %d in %s".formatted(count, type, tag));
    }
    int at = count * sizeOf(type) <= Integer.BYTES ? entryAt + 8 : bytes.getInt(entryAt + 8);
    int[] values = new int[count];
    for (int i = 0; i < count; i++, at += sizeOf(type)) {
      int value = type == SHORT ? bytes.getChar(at) : bytes.getInt(at);
      values[i] = value < 0 ? Integer.MAX_VALUE : value;
      if (!tag.supports(value)) {
        throw unsupported(tag + " " + value);
      }
    }
    return values;
  }

  /** Returns the bits of a pixel. */
  private int checkSamples() throws ImageException {
    int samples = first(Tag.SAMPLES_PER_PIXEL, 1);
    int depth = first(Tag.BITS_PER_SAMPLE, 1);
    int colours = required(Tag.PHOTOMETRIC_INTERPRETATION)[0];
    int[] depths = fields.getOrDefault(Tag.BITS_PER_SAMPLE, new int[] {depth});
    if (Arrays.stream(depths).anyMatch(other -> other != depth)
        || (samples > 1 && depth < Byte.SIZE)
        || (colours == RGB) != (samples >= 3)
        || (colours == PALETTE && samples * depth > Byte.SIZE)) {
      throw unsupported(
          "%d samples of %d bits for colour type %d".formatted(samples, depth, colours));
    }
    if (first(Tag.PREDICTOR, 1) != 1 && depth != Byte.SIZE) {
      throw unsupported("a predictor for samples of %d bits".formatted(depth));
    }
    if (colours == PALETTE) {
      // Pillow takes the upper byte of a colour. The reader divides by 257.
      fields.put(
          Tag.COLOR_MAP,
          Arrays.stream(required(Tag.COLOR_MAP)).map(value -> (value >> 8) * 257).toArray());
    } else {
      fields.remove(Tag.COLOR_MAP);
    }
    return samples * depth;
  }

  /** Returns the decoded size of a piece. */
  private long checkPieces(int width, int height, int pixelBits) throws ImageException {
    int columns = first(Tag.TILE_WIDTH, width);
    int rows =
        tiled ? first(Tag.TILE_LENGTH, 0) : Math.min(height, first(Tag.ROWS_PER_STRIP, height));
    EncodedImage.requireSize(columns, rows, 1);
    fields.put(Tag.ROWS_PER_STRIP, new int[] {rows});
    fields
        .keySet()
        .removeAll(
            tiled
                ? Arrays.asList(Tag.ROWS_PER_STRIP, Tag.STRIP_OFFSETS, Tag.STRIP_BYTE_COUNTS)
                : Arrays.asList(Tag.TILE_LENGTH, Tag.TILE_OFFSETS, Tag.TILE_BYTE_COUNTS));
    long size = (long) EncodedImage.reduce(columns * pixelBits, Byte.SIZE) * rows;
    long pieces = (long) EncodedImage.reduce(width, columns) * EncodedImage.reduce(height, rows);
    if (size > MAX_PIECE_BYTES || pieces * size > 2 * EncodedImage.MAX_DECODED_BYTES) {
      throw unsupported("strips or tiles as large as %d bytes".formatted(size));
    }
    int planes = first(Tag.PLANAR_CONFIGURATION, 1) == 1 ? 1 : first(Tag.SAMPLES_PER_PIXEL, 1);
    if (offsets.length != pieces * planes || lengths.length != offsets.length) {
      throw new ImageException("a damaged TIFF: its strips or tiles do not match its size");
    }
    long total = 0;
    for (int i = 0; i < offsets.length; i++) {
      total += lengths[i];
      if (Math.max(total, (long) offsets[i] + lengths[i]) > bytes.limit()) {
        throw new ImageException("a TIFF that ends early");
      }
    }
    return size;
  }

  private int first(Tag tag, int otherwise) {
    int[] values = fields.get(tag);
    return values == null ? otherwise : values[0];
  }

  private int[] required(Tag tag) throws ImageException {
    int[] values = fields.get(tag);
    if (values == null) {
      throw new ImageException("a damaged TIFF: it has no " + tag);
    }
    return values;
  }

  private static int sizeOf(short type) {
    return type == SHORT ? Short.BYTES : Integer.BYTES;
  }

  private static ImageException unsupported(String feature) {
    return new ImageException("a TIFF with " + feature + ": send it as PNG or JPEG");
  }

  EncodedImage image() {
    return image;
  }

  /**
   * Returns the reader's heap: its tables, and one piece as it is coded, expanded and converted.
   */
  long workingBytes() {
    int compression = first(Tag.COMPRESSION, 1);
    long coded = compression == 1 ? 0 : bytes.limit();
    return coded + 2 * pieceBytes + 4L * valueBytes() + (compression == LZW ? LZW_TABLE_BYTES : 0);
  }

  private int valueBytes() {
    return fields.values().stream().mapToInt(values -> values.length * Integer.BYTES).sum();
  }

  /** Returns a copy of the file, followed by the new directory and its values. */
  ByteBuffer stripped() throws ImageException {
    if (first(Tag.COMPRESSION, 1) == LZW) {
      checkCodes();
    }
    int valuesAt = bytes.limit() + Short.BYTES + fields.size() * ENTRY_BYTES + Integer.BYTES;
    ByteBuffer copy = ByteBuffer.allocate(valuesAt + valueBytes()).order(bytes.order());
    ByteBuffer tail = copy.duplicate().order(bytes.order()).position(valuesAt);
    copy.put(bytes.duplicate()).putInt(DIRECTORY_OFFSET_AT, bytes.limit());
    copy.putShort((short) fields.size());
    fields.forEach(
        (tag, values) -> {
          int next = copy.position() + ENTRY_BYTES;
          copy.putShort((short) tag.number).putShort(tag.type).putInt(values.length);
          if (values.length * sizeOf(tag.type) <= Integer.BYTES) {
            writeValues(tag, values, copy);
          } else {
            copy.putInt(tail.position());
            writeValues(tag, values, tail);
          }
          copy.position(next);
        });
    return copy.clear();
  }

  private void checkCodes() throws ImageException {
    TiffCodes codes = new TiffCodes(first(Tag.FILL_ORDER, 1) == 2);
    for (int i = 0; i < offsets.length; i++) {
      // Some writers leave out the code for the end, so padding may count as a code.
      if (codes.expandedBytes(bytes.slice(offsets[i], lengths[i])) > 2 * pieceBytes) {
        throw new ImageException("a damaged TIFF: a strip or tile has too many pixels");
      }
    }
  }

  private static void writeValues(Tag tag, int[] values, ByteBuffer into) {
    for (int value : values) {
      if (tag.type == SHORT) {
        into.putShort((short) value);
      } else {
        into.putInt(value);
      }
    }
  }
}
