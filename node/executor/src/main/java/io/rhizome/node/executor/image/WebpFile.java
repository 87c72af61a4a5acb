// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import io.rhizome.node.executor.image.EncodedImage.Coding;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Parses the chunks of a WebP file (RFC 9649). Keeps only the chunk with the pixels, which for an
 * animation is that of the first frame.
 */
final class WebpFile {
  private static final int FILE_HEADER_BYTES = 12;
  private static final int CHUNK_HEADER_BYTES = 8;
  private static final int FRAME_HEADER_BYTES = 16;
  private static final int SIDE_BITS = 14;
  private static final int SIDE_MASK = (1 << SIDE_BITS) - 1;

  /** The position of the canvas's sides, in the data of the chunk VP8X. */
  private static final int CANVAS_AT = 4;

  private WebpFile() {}

  static boolean is(ByteBuffer file) {
    return MediaFormat.of(file).filter(MediaFormat.WEBP::equals).isPresent();
  }

  /**
   * Reads a file with a WebP signature.
   *
   * @param stripped receives a file of the kept chunk; may be null
   */
  static EncodedImage walk(ByteBuffer file, @Nullable ByteBuffer stripped) throws ImageException {
    ByteBuffer in = file.slice().order(ByteOrder.LITTLE_ENDIAN);
    long end = Math.min(in.limit(), CHUNK_HEADER_BYTES + Integer.toUnsignedLong(in.getInt(4)));
    ByteBuffer pixels = null;
    Orientation.Tags tags = new Orientation.Tags();
    ImageSize canvas = null;
    int at = FILE_HEADER_BYTES;
    while (at + CHUNK_HEADER_BYTES <= end) {
      int length = in.getInt(at + 4);
      if (length < 0 || length > end - at - CHUNK_HEADER_BYTES) {
        throw new ImageException("a WebP that ends early");
      }
      ByteBuffer chunk = in.slice(at, CHUNK_HEADER_BYTES + length);
      String type = type(chunk);
      if (pixels == null && (type.equals("VP8 ") || type.equals("VP8L"))) {
        pixels = chunk.order(ByteOrder.LITTLE_ENDIAN);
      } else if (type.equals("EXIF")) {
        tags.addExif(chunk.position(CHUNK_HEADER_BYTES));
      } else if (type.equals("XMP ")) {
        tags.addXmp(chunk.position(CHUNK_HEADER_BYTES));
      } else if (type.equals("VP8X") && length >= CANVAS_AT + 6) {
        int sidesAt = at + CHUNK_HEADER_BYTES + CANVAS_AT;
        canvas = new ImageSize(side(in, sidesAt + 3), side(in, sidesAt));
      }
      // The chunks of an animation's frame follow its header.
      at += CHUNK_HEADER_BYTES + (type.equals("ANMF") ? FRAME_HEADER_BYTES : length + length % 2);
    }
    if (pixels == null) {
      throw new ImageException("a damaged WebP: it has no image");
    }
    if (stripped != null) {
      // ffmpeg ignores a chunk of an odd size unless its padding follows.
      byte[] padding = new byte[pixels.limit() % 2];
      stripped.put(ascii("RIFF")).putInt(Integer.reverseBytes(4 + pixels.limit() + padding.length));
      stripped.put(ascii("WEBP")).put(pixels.duplicate()).put(padding);
    }
    EncodedImage image = describe(file, pixels, tags.orientation());
    if (canvas != null && !canvas.equals(new ImageSize(image.height(), image.width()))) {
      throw new ImageException("a WebP whose first frame does not fill it: send it as PNG");
    }
    return image;
  }

  /** Reads a side of the canvas, which is stored as one less, in three bytes. */
  private static int side(ByteBuffer in, int at) {
    return (in.getInt(at - 1) >>> Byte.SIZE) + 1;
  }

  private static EncodedImage describe(ByteBuffer file, ByteBuffer chunk, Orientation orientation)
      throws ImageException {
    boolean lossless = type(chunk).equals("VP8L");
    // The sides follow a signature, and in a lossy image also the frame's tag.
    int at = CHUNK_HEADER_BYTES + (lossless ? 1 : 6);
    if (chunk.limit() < at + Integer.BYTES) {
      throw new ImageException("a WebP that ends early");
    }
    int sides = chunk.getInt(at);
    int width = (sides & SIDE_MASK) + (lossless ? 1 : 0);
    int height = lossless ? (sides >> SIDE_BITS & SIDE_MASK) + 1 : sides >> Short.SIZE & SIDE_MASK;
    EncodedImage.requireSize(width, height, lossless ? 4 : 3);
    Coding coding = lossless ? Coding.LOSSLESS_WEBP : Coding.LOSSY_WEBP;
    return new EncodedImage(file, coding, width, height, Integer.BYTES, Colours.PLAIN, orientation);
  }

  private static String type(ByteBuffer chunk) {
    return StandardCharsets.ISO_8859_1.decode(chunk.slice(0, 4)).toString();
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }
}
