// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import io.rhizome.node.executor.image.EncodedImage.Coding;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A single-use parser of JPEG markers (ITU-T T.81, annex B). Accepts Huffman-coded 8-bit gray,
 * colour and CMYK images, baseline or progressive. Keeps only the segments needed for decoding;
 * among application segments, those are JFIF and Adobe, which define the colour encoding. Ignores
 * data after the end marker, as in multi-picture files.
 */
final class JpegFile {
  private static final byte[] EXIF = {'E', 'x', 'i', 'f', 0, 0};
  private static final byte[] ADOBE = {'A', 'd', 'o', 'b', 'e'};
  private static final byte[] SIGNATURE = {(byte) 0xff, (byte) 0xd8, (byte) 0xff};

  // Every scan of a progressive file costs a pass over all of the image: encoders write about ten.
  private static final int MAX_SCANS = 32;

  private static final int SOF0 = 0xc0;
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
  private static final int APP14 = 0xee;
  private static final int APP15 = 0xef;
  private static final int COM = 0xfe;
  private static final int FRAME_BYTES = 8;

  /** The position of the colour transform in Adobe's segment. */
  private static final int ADOBE_TRANSFORM = 11;

  private final ByteBuffer file;
  private final ByteBuffer bytes;
  private final @Nullable ByteBuffer stripped;
  private int at = 2;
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

  /** Returns 0 for RGB or CMYK, 1 for YCbCr, 2 for YCCK, and -1 if the file does not say. */
  static int colourTransform(EncodedImage image) throws ImageException {
    JpegFile parser = new JpegFile(image.file(), null);
    parser.walk();
    return parser.adobeTransform;
  }

  private record Frame(int width, int height, int components, Coding coding) {}

  EncodedImage walk() throws ImageException {
    Frame frame = null;
    Orientation orientation = Orientation.UPRIGHT;
    int scans = 0;
    int scanComponents = 0;
    keep(0, at);
    for (int marker = marker(); marker != EOI; marker = marker()) {
      // Decoders skip these without a length, and would find segments that were never checked.
      if (marker < SOF0 || (marker >= RST0 && marker <= SOI)) {
        throw new ImageException("a damaged JPEG: a stray marker");
      }
      int from = at;
      at += Math.max(2, unsigned(from, 2));
      requireUpTo(at);
      if (marker == APP1) {
        ByteBuffer segment = bytes.slice(from + 2, at - from - 2);
        if (EncodedImage.startsWith(segment, EXIF)) {
          orientation = Orientation.ofExif(segment.position(EXIF.length));
        }
      } else if (marker == APP14) {
        readAdobe(bytes.slice(from + 2, at - from - 2));
      } else if (isFrame(marker)) {
        frame = frame(frame, marker, from);
      } else if (marker == SOS) {
        if (++scans > MAX_SCANS) {
          throw new ImageException("a JPEG of more than %d scans".formatted(MAX_SCANS));
        }
        scanComponents = unsigned(from + 2, 1);
        skipScan();
      }
      if (isKept(marker)) {
        keep(from - 2, at);
      }
    }
    if (frame == null || scans == 0) {
      throw new ImageException("a damaged JPEG: it has no image");
    }
    keep(at - 2, at);
    boolean planar =
        frame.coding() == Coding.JPEG && (scans > 1 || scanComponents < frame.components());
    Coding coding = planar ? Coding.PLANAR_JPEG : frame.coding();
    EncodedImage image =
        new EncodedImage(
            file, coding, frame.width(), frame.height(), frame.components(), orientation);
    if (planar && image.decodedBytes() > EncodedImage.MAX_WHOLE_BYTES) {
      // The decoder would hold all coefficients outside the heap.
      throw new ImageException("a large JPEG with a scan for each colour: save it again");
    }
    return image;
  }

  private void readAdobe(ByteBuffer segment) {
    if (EncodedImage.startsWith(segment, ADOBE) && segment.limit() > ADOBE_TRANSFORM) {
      adobeTransform = segment.get(ADOBE_TRANSFORM) & 0xff;
    }
  }

  private void keep(int from, int to) {
    if (stripped != null) {
      stripped.put(bytes.slice(from, to - from));
    }
  }

  private static boolean isFrame(int marker) {
    return marker >= SOF0 && marker <= SOF15 && marker != DHT && marker != JPG && marker != DAC;
  }

  private static boolean isKept(int marker) {
    boolean application = marker >= APP0 && marker <= APP15;
    return marker != COM && (!application || marker == APP0 || marker == APP14);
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
    if (components != 1 && components != 3 && components != CmykColours.INKS) {
      throw new ImageException("a JPEG of %d components: convert it to RGB".formatted(components));
    }
    Frame frame =
        new Frame(
            unsigned(from + 5, 2),
            unsigned(from + 3, 2),
            components,
            marker == SOF2 ? Coding.PROGRESSIVE_JPEG : Coding.JPEG);
    EncodedImage.requireSize(frame.width(), frame.height(), components);
    return frame;
  }

  /** Reads the next marker and advances past it. */
  private int marker() throws ImageException {
    if (unsigned(at, 1) != 0xff) {
      throw new ImageException("a damaged JPEG: no marker where one belongs");
    }
    while (unsigned(at, 1) == 0xff) {
      at++;
    }
    return unsigned(at++, 1);
  }

  /** Goes to the next marker that is not part of coded data. */
  private void skipScan() throws ImageException {
    while (unsigned(at, 1) != 0xff || isCoded(unsigned(at + 1, 1))) {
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
