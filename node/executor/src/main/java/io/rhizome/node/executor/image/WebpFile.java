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
  private static final byte[] EXIF = {'E', 'x', 'i', 'f', 0, 0};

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
    Orientation orientation = Orientation.UPRIGHT;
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
        ByteBuffer exif = in.slice(at + CHUNK_HEADER_BYTES, length);
        orientation =
            Orientation.ofExif(
                exif.position(EncodedImage.startsWith(exif, EXIF) ? EXIF.length : 0));
      }
      // The chunks of an animation's frame follow its header.
      at += CHUNK_HEADER_BYTES + (type.equals("ANMF") ? FRAME_HEADER_BYTES : length + length % 2);
    }
    if (pixels == null) {
      throw new ImageException("a damaged WebP: it has no image");
    }
    if (stripped != null) {
      stripped.put(ascii("RIFF")).putInt(Integer.reverseBytes(4 + pixels.limit()));
      stripped.put(ascii("WEBP")).put(pixels.duplicate());
    }
    return describe(file, pixels, orientation);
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
    int pixelBytes = lossless ? 4 : 3;
    EncodedImage.requireSize(width, height, pixelBytes);
    Coding coding = lossless ? Coding.LOSSLESS_WEBP : Coding.LOSSY_WEBP;
    return new EncodedImage(file, coding, width, height, pixelBytes, orientation);
  }

  private static String type(ByteBuffer chunk) {
    return StandardCharsets.ISO_8859_1.decode(chunk.slice(0, 4)).toString();
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }
}
