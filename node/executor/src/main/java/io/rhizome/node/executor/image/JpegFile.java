// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import io.rhizome.node.executor.image.EncodedImage.Coding;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import javax.imageio.plugins.jpeg.JPEGHuffmanTable;
import org.jspecify.annotations.Nullable;

/**
 * A single-use parser of JPEG markers (ITU-T T.81, annex B). Accepts Huffman-coded 8-bit gray,
 * colour and CMYK images, baseline or progressive. Ignores data after the end marker, as in
 * multi-picture files.
 *
 * <p>Cameras write files that break the standard, and each Java has its own libjpeg. So the decoder
 * gets a stripped copy, which all of them read as Pillow's does. It has no stray bytes or metadata,
 * states its colours, and begins with the standard's Huffman tables, which webcams leave out.
 */
final class JpegFile {
  private static final byte[] JFIF = {'J', 'F', 'I', 'F', 0};
  private static final byte[] ADOBE = {'A', 'd', 'o', 'b', 'e'};
  private static final byte[] XMP =
      "http://ns.adobe.com/xap/1.0/\0".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] SIGNATURE = {(byte) 0xff, (byte) 0xd8, (byte) 0xff};

  // Every scan of a progressive file costs a pass over all of the image: encoders write about ten.
  private static final int MAX_SCANS = 100;

  static final int SOF0 = 0xc0;
  static final int SOF2 = 0xc2;
  static final int DHT = 0xc4;
  private static final int JPG = 0xc8;
  private static final int DAC = 0xcc;
  private static final int SOF15 = 0xcf;
  private static final int RST0 = 0xd0;
  private static final int RST7 = 0xd7;
  private static final int SOI = 0xd8;
  static final int EOI = 0xd9;
  static final int SOS = 0xda;
  private static final int APP0 = 0xe0;
  private static final int APP1 = 0xe1;
  static final int APP14 = 0xee;
  private static final int APP15 = 0xef;
  private static final int COM = 0xfe;
  private static final int FRAME_BYTES = 8;

  /** The position of the colour transform in Adobe's segment. */
  static final int ADOBE_TRANSFORM = 11;

  /** The position of Adobe's segment in a {@link #header}, after its marker and length. */
  private static final int ADOBE_AT = 6;

  private static final int HEADER_BYTES = ADOBE_AT + ADOBE_TRANSFORM + 1;

  /** The end of a sequential scan's header. Samsung's phones write zeros there. */
  static final byte[] WHOLE_BLOCKS = {0, 63, 0};

  /** libjpeg smooths the blocks of a progressive file unless it has all bits of this many. */
  private static final int SMOOTHED_POSITIONS = 10;

  private static final ByteBuffer STANDARD_TABLES = standardTables();

  private final ByteBuffer file;
  private final ByteBuffer bytes;
  private final @Nullable ByteBuffer stripped;
  private final Orientation.Tags tags = new Orientation.Tags();
  private int at = 2;
  private boolean jfif;
  private int adobeTransform = -1;

  /**
   * Wraps a file with a JPEG signature.
   *
   * @param stripped receives the kept segments; may be null
   */
  JpegFile(ByteBuffer file, @Nullable ByteBuffer stripped) {
    this.file = file;
    this.bytes = file.slice();
    this.stripped = stripped;
  }

  static boolean is(ByteBuffer file) {
    return EncodedImage.startsWith(file, SIGNATURE);
  }

  /** Returns the start of a file that states its colours, with room for that many further bytes. */
  static ByteBuffer header(boolean ycbcr, int room) {
    ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES + room);
    header.put(SIGNATURE).put((byte) APP14).putShort((short) (ADOBE_TRANSFORM + 3)).put(ADOBE);
    return header.position(ADOBE_AT + ADOBE_TRANSFORM).put((byte) (ycbcr ? 1 : 0));
  }

  private static ByteBuffer standardTables() {
    JPEGHuffmanTable[] tables = {
      JPEGHuffmanTable.StdDCLuminance,
      JPEGHuffmanTable.StdDCChrominance,
      JPEGHuffmanTable.StdACLuminance,
      JPEGHuffmanTable.StdACChrominance
    };
    ByteBuffer segment = ByteBuffer.allocate(512).putShort((short) (0xff00 | DHT)).position(4);
    for (int i = 0; i < tables.length; i++) {
      segment.put((byte) (((i / 2) << 4) | (i % 2)));
      for (short count : Arrays.copyOf(tables[i].getLengths(), 16)) {
        segment.put((byte) count);
      }
      for (short symbol : tables[i].getValues()) {
        segment.put((byte) symbol);
      }
    }
    return segment.putShort(2, (short) (segment.position() - 2)).flip();
  }

  /**
   * The fields of a frame header. {@code namesRgb} is true if its components are R, G and B, and
   * {@code halfHeight} if its sampling is 4:4:0.
   */
  private record Frame(
      int width, int height, int components, Coding coding, boolean namesRgb, boolean halfHeight) {}

  EncodedImage walk() throws ImageException {
    Frame frame = null;
    int scans = 0;
    int scanComponents = 0;
    int finished = 0;
    if (stripped != null) {
      stripped.position(HEADER_BYTES).put(STANDARD_TABLES.duplicate());
    }
    for (int marker = marker(); marker != EOI; marker = marker()) {
      int from = at;
      at += Math.max(2, unsigned(from, 2));
      requireUpTo(at);
      if (marker == COM || (marker >= APP0 && marker <= APP15)) {
        if (scans == 0) {
          readMetadata(marker, bytes.slice(from + 2, at - from - 2));
        }
        continue;
      }
      if (isFrame(marker)) {
        frame = frame(frame, marker, from);
      }
      if (unsigned(from, 2) < 2) {
        throw new ImageException("a damaged JPEG: a segment has no length");
      }
      keep(from - 2, at);
      if (marker == SOS && frame != null) {
        if (++scans > MAX_SCANS) {
          throw new ImageException("a JPEG of more than %d scans".formatted(MAX_SCANS));
        }
        scanComponents = unsigned(from + 2, 1);
        finished += scanComponents * finishedPositions(at - WHOLE_BLOCKS.length);
        if (stripped != null && frame.coding() == Coding.JPEG) {
          stripped.put(stripped.position() - WHOLE_BLOCKS.length, WHOLE_BLOCKS);
        }
        keepScan();
        if (frame.coding() == Coding.JPEG && scanComponents == frame.components()) {
          break; // This scan has all pixels.
        }
      }
    }
    if (frame == null || scans == 0) {
      throw new ImageException("a damaged JPEG: it has no image");
    }
    if (stripped != null) {
      stripped.putShort((short) (0xff00 | EOI));
      stripped.put(0, header(isYcbcr(frame), 0), 0, HEADER_BYTES);
    }
    boolean buffered =
        frame.coding() == Coding.JPEG
            ? scans > 1 || scanComponents < frame.components()
            : finished != SMOOTHED_POSITIONS * frame.components();
    Colours colours = colours(frame);
    Coding coding = buffered ? Coding.BUFFERED_JPEG : frame.coding();
    if (stripped == null && frame.halfHeight() && isYcbcr(frame) && HalfHeightChroma.IS_NEEDED) {
      colours = Colours.HALF_HEIGHT_YCBCR;
    }
    EncodedImage image =
        new EncodedImage(
            file,
            coding,
            frame.width(),
            frame.height(),
            frame.components(),
            colours,
            tags.orientation());
    if (buffered && image.decodedBytes() > EncodedImage.MAX_WHOLE_BYTES) {
      // The decoder would hold all coefficients outside the heap.
      throw new ImageException(
          "a large JPEG with a scan for each colour, or without its last scans: save it again");
    }
    return image;
  }

  /** Counts the smoothed positions whose last bit a scan has, from the end of its header. */
  private int finishedPositions(int from) throws ImageException {
    int last = Math.min(unsigned(from + 1, 1), SMOOTHED_POSITIONS - 1);
    return (unsigned(from + 2, 1) & 0xf) == 0 ? Math.max(0, last - unsigned(from, 1) + 1) : 0;
  }

  private void readMetadata(int marker, ByteBuffer segment) {
    if (marker == APP0 && EncodedImage.startsWith(segment, JFIF)) {
      jfif = true;
    } else if (marker == APP1 && EncodedImage.startsWith(segment, Orientation.Tags.EXIF)) {
      tags.addExif(segment);
    } else if (marker == APP1 && EncodedImage.startsWith(segment, XMP)) {
      tags.addXmp(segment);
    } else if (marker == APP14
        && EncodedImage.startsWith(segment, ADOBE)
        && segment.limit() > ADOBE_TRANSFORM) {
      adobeTransform = segment.get(ADOBE_TRANSFORM) & 0xff;
    }
  }

  /** Follows libjpeg. Java's reader would take other files without JFIF's segment for RGB. */
  private boolean isYcbcr(Frame frame) {
    return frame.components() == 3
        && (jfif || (adobeTransform < 0 ? !frame.namesRgb() : adobeTransform != 0));
  }

  private Colours colours(Frame frame) {
    if (frame.components() != Colours.INKS) {
      return Colours.PLAIN;
    }
    return adobeTransform > 0 ? Colours.YCCK : Colours.INVERTED_CMYK;
  }

  private void keepScan() throws ImageException {
    int from = at;
    skipScan();
    keep(from, at);
  }

  private void keep(int from, int to) {
    if (stripped != null) {
      stripped.put(bytes.slice(from, to - from));
    }
  }

  private static boolean isFrame(int marker) {
    return marker >= SOF0 && marker <= SOF15 && marker != DHT && marker != JPG && marker != DAC;
  }

  private Frame frame(@Nullable Frame earlier, int marker, int from) throws ImageException {
    if (earlier != null) {
      throw new ImageException("a JPEG with more than one frame");
    }
    if (marker > SOF2) {
      throw new ImageException(
          "a lossless, hierarchical or arithmetic-coded JPEG: convert it to a baseline one");
    }
    if (at - from < FRAME_BYTES) {
      throw new ImageException("a damaged JPEG: its frame header is too short");
    }
    int depth = unsigned(from + 2, 1);
    int components = unsigned(from + 7, 1);
    if (depth != Byte.SIZE) {
      throw new ImageException("a JPEG of %d bits a sample: convert it to 8".formatted(depth));
    }
    if (components != 1 && components != 3 && components != Colours.INKS) {
      throw new ImageException("a JPEG of %d components: convert it to RGB".formatted(components));
    }
    Frame frame =
        new Frame(
            unsigned(from + 5, 2),
            unsigned(from + 3, 2),
            components,
            marker == SOF2 ? Coding.PROGRESSIVE_JPEG : Coding.JPEG,
            components == 3
                && unsigned(from + 8, 1) == 'R'
                && unsigned(from + 11, 1) == 'G'
                && unsigned(from + 14, 1) == 'B',
            components == 3
                && isHalfHeight(
                    unsigned(from + 9, 1), unsigned(from + 12, 1), unsigned(from + 15, 1)));
    EncodedImage.requireSize(frame.width(), frame.height(), components);
    return frame;
  }

  /** Takes the sampling of each component, with the blocks across in its upper four bits. */
  private static boolean isHalfHeight(int luma, int blue, int red) {
    return blue == red && luma == blue + (blue & 0xf);
  }

  /** Advances past the next marker that begins a segment or ends the file, and returns it. */
  private int marker() throws ImageException {
    while (true) {
      while (unsigned(at, 1) != 0xff) {
        at++;
      }
      int marker = unsigned(++at, 1);
      if (marker >= SOF0 && marker != 0xff && (marker < RST0 || marker > SOI)) {
        at++;
        return marker;
      }
    }
  }

  /** Goes to the next marker that is not part of coded data. Any marker may follow several 0xff. */
  private void skipScan() throws ImageException {
    while (unsigned(at, 1) != 0xff
        || unsigned(at + 1, 1) < SOF0
        || unsigned(at + 1, 1) == 0xff
        || isCoded(unsigned(at + 1, 1))) {
      at = skipPlainBytes(at + 1);
    }
  }

  /** Returns the position of the next 0xff, or one near the end. Tests eight bytes at once. */
  private int skipPlainBytes(int from) {
    int position = from;
    for (; position <= bytes.limit() - Long.BYTES; position += Long.BYTES) {
      long word = bytes.getLong(position);
      // Adding 1 to a byte's lower seven bits sets its highest one only if all seven were set.
      long found =
          ((word & 0x7f7f7f7f7f7f7f7fL) + 0x0101010101010101L) & word & 0x8080808080808080L;
      if (found != 0) {
        return position + Long.numberOfLeadingZeros(found) / Byte.SIZE;
      }
    }
    return position;
  }

  /** Returns whether the byte after 0xff belongs to a scan: it is stuffing or a restart marker. */
  static boolean isCoded(int second) {
    return second == 0 || (second >= RST0 && second <= RST7);
  }

  private int unsigned(int from, int count) throws ImageException {
    requireUpTo(from + count);
    int first = bytes.get(from) & 0xff;
    return count == 1 ? first : (first << 8) | (bytes.get(from + 1) & 0xff);
  }

  private void requireUpTo(int end) throws ImageException {
    if (end > bytes.limit()) {
      throw new ImageException("a JPEG that ends early");
    }
  }
}
