// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import static io.rhizome.node.executor.image.TiffDirectory.LONG;
import static io.rhizome.node.executor.image.TiffDirectory.SHORT;

import java.awt.Rectangle;
import java.awt.image.IndexColorModel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads the first page of a TIFF. ImageIO's reader allocates whatever a tag asks for, and converts
 * colours in its own way. So it gets a copy of the file with a new directory, which has only the
 * checked tags and calls the samples gray or RGB. {@link Colours} then converts them.
 */
final class TiffFile {
  /** The reader expands a whole strip or tile at once. Both are called pieces here. */
  private static final long MAX_PIECE_BYTES = 16 << 20;

  private static final int MAX_VALUES = 1 << 16;

  /** The most that the reader's table of LZW strings can take. */
  private static final int LZW_TABLE_BYTES = 8 << 20;

  private static final int DIRECTORY_OFFSET_AT = 4;
  private static final int ENTRY_BYTES = 12;
  private static final short VERSION = 42;
  private static final int JPEG_TABLES = 347;
  private static final int XMP = 700;
  private static final int UNCOMPRESSED = 1;
  private static final int LZW = 5;
  private static final int JPEG = 7;
  private static final int GRAY = 1;
  private static final int RGB = 2;
  private static final int PALETTE = 3;
  private static final int CMYK = 5;
  private static final int YCBCR = 6;
  private static final int PREMULTIPLIED_ALPHA = 1;
  private static final int UNSIGNED = 1;

  /** The tags that decoding needs, with the type that they are written in, and supported values. */
  private enum Tag {
    IMAGE_WIDTH(256, LONG),
    IMAGE_LENGTH(257, LONG),
    BITS_PER_SAMPLE(258, SHORT, 1, 2, 4, 8, 16, 32),
    /** None, three codings of fax, LZW, JPEG, Deflate under two numbers, and PackBits. */
    COMPRESSION(259, SHORT, 1, 2, 3, 4, LZW, JPEG, 8, 32946, 32773),
    /** 0 and 1 are gray. */
    PHOTOMETRIC_INTERPRETATION(262, SHORT, 0, GRAY, RGB, PALETTE, CMYK, YCBCR),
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
    EXTRA_SAMPLES(338, SHORT),
    /** Unsigned, signed or floating-point. */
    SAMPLE_FORMAT(339, SHORT, UNSIGNED, 2, 3);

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
  private final boolean ycbcr;
  private ByteBuffer jpegTables = ByteBuffer.allocate(0);
  private @Nullable IndexColorModel palette;
  private final long pieceBytes;

  /** The position and the coded size of each piece. */
  private final int[] offsets;

  private final int[] lengths;

  /** Reads the first directory of a file with a TIFF signature. */
  TiffFile(ByteBuffer file) throws ImageException {
    TiffDirectory directory = new TiffDirectory(file);
    bytes = file.slice().order(directory.order());
    Orientation.Tags tags = new Orientation.Tags().addExif(file);
    ByteBuffer xmp = ByteBuffer.allocate(0);
    for (TiffDirectory.Entry entry : directory.entries()) {
      if (entry.tag() == JPEG_TABLES) {
        jpegTables = entry.data();
      } else if (entry.tag() == XMP && entry.count() > 0) {
        xmp = entry.data();
      }
      for (Tag tag : Tag.values()) {
        if (tag.number == entry.tag() && entry.count() > 0 && !fields.containsKey(tag)) {
          fields.put(tag, readValues(tag, entry));
        }
      }
    }
    // Only the last is searched, because thousands of entries may name the same bytes.
    tags.addXmp(xmp);
    int width = required(Tag.IMAGE_WIDTH)[0];
    int height = required(Tag.IMAGE_LENGTH)[0];
    ycbcr = first(Tag.PHOTOMETRIC_INTERPRETATION, 0) == YCBCR;
    int pixelBits = checkSamples();
    int pixelBytes = EncodedImage.reduce(pixelBits, Byte.SIZE);
    EncodedImage.requireSize(width, height, pixelBytes);
    image =
        new EncodedImage(
            file,
            EncodedImage.Coding.TIFF,
            width,
            height,
            pixelBytes,
            takeColours(),
            tags.orientation());
    tiled = fields.containsKey(Tag.TILE_OFFSETS) || fields.containsKey(Tag.TILE_WIDTH);
    // Some writers put the positions of tiles into the tags of strips.
    offsets =
        fields.containsKey(Tag.TILE_OFFSETS)
            ? required(Tag.TILE_OFFSETS)
            : required(Tag.STRIP_OFFSETS);
    lengths =
        fields.getOrDefault(
            Tag.TILE_BYTE_COUNTS,
            fields.getOrDefault(Tag.STRIP_BYTE_COUNTS, new int[offsets.length]));
    pieceBytes = checkPieces(width, height, pixelBits);
  }

  private static int[] readValues(Tag tag, TiffDirectory.Entry entry) throws ImageException {
    if (!entry.isInteger() || entry.count() > MAX_VALUES) {
      throw unsupported("%d values of another type in %s".formatted(entry.count(), tag));
    }
    return entry.values(entry.count());
  }

  /** Returns the bits of a pixel. */
  private int checkSamples() throws ImageException {
    int samples = first(Tag.SAMPLES_PER_PIXEL, 1);
    int depth = first(Tag.BITS_PER_SAMPLE, 1);
    int colours = first(Tag.PHOTOMETRIC_INTERPRETATION, 0);
    for (Tag tag : fields.keySet()) {
      if (!tag.supports(first(tag, 0))) {
        throw unsupported(tag + " " + first(tag, 0));
      }
    }
    boolean jpeg = first(Tag.COMPRESSION, UNCOMPRESSED) == JPEG;
    int[] depths = fields.getOrDefault(Tag.BITS_PER_SAMPLE, new int[] {depth});
    if (Arrays.stream(depths).limit(samples).anyMatch(other -> other != depth)
        || (samples > 1
            && (depth < Byte.SIZE
                || depth > Short.SIZE
                || first(Tag.SAMPLE_FORMAT, UNSIGNED) != UNSIGNED))
        || (colours == RGB || colours == CMYK || ycbcr) != (samples >= 3)
        || (colours == CMYK && samples != Colours.INKS)
        || ((colours == PALETTE || jpeg) && depth > Byte.SIZE)
        || (jpeg
            ? colours == 0 || (samples > 1 && first(Tag.PLANAR_CONFIGURATION, 1) != 1)
            : ycbcr)) {
      throw unsupported(
          "%d samples of %d bits for colour type %d".formatted(samples, depth, colours));
    }
    if (first(Tag.PREDICTOR, 1) != 1 && depth != Byte.SIZE) {
      throw unsupported("a predictor for samples of %d bits".formatted(depth));
    }
    int[] equal = new int[samples];
    Arrays.fill(equal, depth);
    fields.put(Tag.BITS_PER_SAMPLE, equal);
    return samples * depth;
  }

  /** Returns the meaning of the samples, and hides it from the reader. */
  private Colours takeColours() throws ImageException {
    int stated = first(Tag.PHOTOMETRIC_INTERPRETATION, 0);
    int samples = first(Tag.SAMPLES_PER_PIXEL, 1);
    int depth = first(Tag.BITS_PER_SAMPLE, 1);
    boolean premultiplied = samples == 4 && first(Tag.EXTRA_SAMPLES, 0) == PREMULTIPLIED_ALPHA;
    if (stated == PALETTE) {
      palette = palette(required(Tag.COLOR_MAP));
    }
    fields.remove(Tag.COLOR_MAP);
    fields.remove(Tag.EXTRA_SAMPLES);
    if (depth <= Byte.SIZE) {
      fields.remove(Tag.SAMPLE_FORMAT);
    }
    // Only the reader inverts gray whose 0 is white. Pillow does not above 8 bits.
    boolean inverted = stated == 0 && depth <= Byte.SIZE;
    fields.put(
        Tag.PHOTOMETRIC_INTERPRETATION, new int[] {samples >= 3 ? RGB : inverted ? 0 : GRAY});
    if (stated == CMYK || premultiplied) {
      return stated == CMYK ? Colours.CMYK : Colours.PREMULTIPLIED;
    }
    return samples == 1 && depth > Byte.SIZE ? Colours.DEEP_GRAY : Colours.PLAIN;
  }

  /** Takes the upper byte of each colour. The map has all reds, then the greens and the blues. */
  private static IndexColorModel palette(int[] map) {
    byte[] entries = new byte[3 << Byte.SIZE];
    int count = map.length / 3;
    for (int i = 0; i < Math.min(3 * count, entries.length); i++) {
      entries[i] = (byte) (map[i % 3 * count + i / 3] >> Byte.SIZE);
    }
    return new IndexColorModel(Byte.SIZE, 1 << Byte.SIZE, entries, 0, false);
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
                : Arrays.asList(Tag.TILE_LENGTH, Tag.TILE_BYTE_COUNTS));
    fields.put(tiled ? Tag.TILE_OFFSETS : Tag.STRIP_OFFSETS, offsets);
    fields.put(tiled ? Tag.TILE_BYTE_COUNTS : Tag.STRIP_BYTE_COUNTS, lengths);
    long size = (long) EncodedImage.reduce(columns * pixelBits, Byte.SIZE) * rows;
    long pieces = (long) EncodedImage.reduce(width, columns) * EncodedImage.reduce(height, rows);
    if (size > MAX_PIECE_BYTES || pieces * size > 2 * EncodedImage.MAX_DECODED_BYTES) {
      throw unsupported("strips or tiles as large as %d bytes".formatted(size));
    }
    // Each piece is decoded with its own copy of the tables.
    if (first(Tag.COMPRESSION, UNCOMPRESSED) == JPEG
        && pieces * jpegTables.remaining() > EncodedImage.MAX_DECODED_BYTES) {
      throw unsupported("JPEG tables of %d bytes".formatted(jpegTables.remaining()));
    }
    int planes = first(Tag.PLANAR_CONFIGURATION, 1) == 1 ? 1 : first(Tag.SAMPLES_PER_PIXEL, 1);
    if (offsets.length != pieces * planes || lengths.length != offsets.length) {
      throw new ImageException("a damaged TIFF: its strips or tiles do not match its size");
    }
    long total = 0;
    for (int i = 0; i < offsets.length; i++) {
      if (first(Tag.COMPRESSION, UNCOMPRESSED) == UNCOMPRESSED) {
        // Writers get these sizes wrong. The last strip may have fewer rows.
        int stored = tiled ? rows : Math.min(rows, height - (int) (i % pieces) * rows);
        lengths[i] = (int) (size / rows / planes * stored);
      }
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
      throw new ImageException("a TIFF that ends early, or is damaged: it has no " + tag);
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

  int pieces() {
    return offsets.length;
  }

  /** Returns the place of a piece, which may reach beyond the image. */
  Rectangle bounds(int piece) {
    int columns = first(Tag.TILE_WIDTH, image.width());
    int rows = first(tiled ? Tag.TILE_LENGTH : Tag.ROWS_PER_STRIP, 0);
    int across = EncodedImage.reduce(image.width(), columns);
    return new Rectangle(piece % across * columns, piece / across * rows, columns, rows);
  }

  ByteBuffer coded(int piece) {
    return bytes.slice(offsets[piece], lengths[piece]);
  }

  /** Returns every {@code step}th row and column of a region. */
  RasterPixels.Decoded decode(Rectangle region, int step) throws IOException, ImageException {
    if (first(Tag.COMPRESSION, UNCOMPRESSED) == JPEG) {
      return new RasterPixels.Decoded(
          new TiffJpegs(this, jpegTables, ycbcr).decode(region, step), palette);
    }
    RasterPixels.Decoded decoded = RasterPixels.read(image, region, step, () -> {});
    return palette == null ? decoded : new RasterPixels.Decoded(decoded.raster(), palette);
  }

  /**
   * Returns the reader's heap: its tables, and one piece as it is coded, expanded and converted.
   */
  long workingBytes() {
    int compression = first(Tag.COMPRESSION, 1);
    long coded = compression == UNCOMPRESSED ? 0 : (compression == JPEG ? 2L : 1L) * bytes.limit();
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
    copy.put(bytes.duplicate()).putShort(2, VERSION).putInt(DIRECTORY_OFFSET_AT, bytes.limit());
    copy.putShort((short) fields.size());
    fields.forEach((tag, values) -> {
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
      if (codes.expandedBytes(coded(i)) > 2 * pieceBytes) {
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
