// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.steps;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * An encoded image and its header fields.
 *
 * @param file the whole PNG or JPEG file
 * @param width the stored width in pixels, 1 to 65,535
 * @param height the stored height in pixels, 1 to 65,535
 * @param pixelBytes the size of a decoded pixel
 * @param orientation the transform that makes the image upright
 */
record EncodedImage(
    ByteBuffer file, int width, int height, int pixelBytes, Orientation orientation) {
  /** The maximum size of a decoded image: 13.9 million pixels of 8-bit RGB. */
  static final long MAX_DECODED_BYTES = 40L << 20;

  /** JPEG's own limit, and ours for PNG. */
  private static final int MAX_SIDE = 65_535;

  /** Parses the header and validates the file's structure, without decoding or copying. */
  static EncodedImage parse(ByteBuffer file) throws ImageException {
    if (!PngFile.is(file) && !JpegFile.is(file)) {
      throw new ImageException(
          MediaFormat.of(file)
              .filter(MediaFormat::isImage)
              .map(MediaFormat::advice)
              .orElse("neither PNG nor JPEG"));
    }
    return walk(file, null);
  }

  private static EncodedImage walk(ByteBuffer file, @Nullable ByteBuffer stripped)
      throws ImageException {
    return PngFile.is(file)
        ? new PngFile(file, stripped).walk()
        : new JpegFile(file, stripped).walk();
  }

  /** ImageIO's name of the format, {@code PNG} or {@code JPEG}. */
  String format() {
    return PngFile.is(file) ? "PNG" : "JPEG";
  }

  /** Copies the file without profiles, text and thumbnails, so that the decoder never sees them. */
  ByteBuffer stripped() throws ImageException {
    ByteBuffer stripped = ByteBuffer.allocate(file.remaining());
    walk(file, stripped);
    return stripped.flip();
  }

  long decodedBytes() {
    return (long) width * height * pixelBytes;
  }

  /** Rejects empty or oversized dimensions. */
  static void requireSize(long width, long height, int pixelBytes) throws ImageException {
    if (width < 1 || height < 1) {
      throw new ImageException("%d by %d pixels: it is empty".formatted(width, height));
    }
    if (width > MAX_SIDE || height > MAX_SIDE) {
      throw new ImageException(
          "%d by %d pixels; at most %d per side are allowed: send a smaller image"
              .formatted(width, height, MAX_SIDE));
    }
    long decoded = width * height * pixelBytes;
    if (decoded > MAX_DECODED_BYTES) {
      throw new ImageException(
          "%d by %d pixels take %d bytes decoded, at most %d are allowed: send a smaller image"
              .formatted(width, height, decoded, MAX_DECODED_BYTES));
    }
  }

  static boolean startsWith(ByteBuffer file, byte[] signature) {
    return file.remaining() >= signature.length
        && file.slice(file.position(), signature.length).equals(ByteBuffer.wrap(signature));
  }
}
