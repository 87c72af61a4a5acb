// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.zip.CRC32;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;
import org.jspecify.annotations.Nullable;

/**
 * A single-use parser of PNG chunks (ISO/IEC 15948, section 5). Keeps those with the pixels, which
 * for an animated PNG form the default image. Like Pillow, it checks only the chunks before them.
 */
final class PngFile {
  private static final byte[] SIGNATURE = {(byte) 0x89, 'P', 'N', 'G', '\r', '\n', 0x1a, '\n'};

  /** Length and type before a chunk's data, and the checksum after it. */
  private static final int CHUNK_OVERHEAD = 12;

  private static final byte[] END = {
    0, 0, 0, 0, 'I', 'E', 'N', 'D', (byte) 0xae, 'B', '`', (byte) 0x82
  };

  /** The keywords of the texts that can state an orientation. ImageMagick writes EXIF in hex. */
  private static final String XMP = "XML:com.adobe.xmp";

  private static final String HEX_EXIF = "Raw profile type exif";

  /** Bounds the time for expanding those texts. A file has one of each. */
  private static final int MAX_TEXTS = 4;

  private static final int IHDR_BYTES = 13;
  private static final int MAX_KEYWORD_BYTES = 79;
  private static final int TYPE_BYTES = 4;
  private static final int GRAY = 0;
  private static final int RGB = 2;
  private static final int PALETTE = 3;
  private static final int GRAY_ALPHA = 4;
  private static final int RGB_ALPHA = 6;

  private final ByteBuffer file;
  private final ByteBuffer in;
  private final @Nullable ByteBuffer stripped;
  private final Orientation.Tags tags = new Orientation.Tags();
  private int textsLeft = MAX_TEXTS;

  /**
   * Wraps a file with a PNG signature.
   *
   * @param stripped receives the kept chunks; may be null
   */
  PngFile(ByteBuffer file, @Nullable ByteBuffer stripped) {
    this.file = file;
    this.in = file.slice().position(SIGNATURE.length);
    this.stripped = stripped;
  }

  static boolean is(ByteBuffer file) {
    return EncodedImage.startsWith(file, SIGNATURE);
  }

  EncodedImage walk() throws ImageException {
    if (stripped != null) {
      stripped.put(SIGNATURE);
    }
    ByteBuffer first = checked(next());
    if (!type(first).equals("IHDR") || first.limit() != CHUNK_OVERHEAD + IHDR_BYTES) {
      throw new ImageException("a PNG whose first chunk is not IHDR");
    }
    keep(first);
    ByteBuffer ihdr = first.position(2 * TYPE_BYTES);
    int width = ihdr.getInt();
    int height = ihdr.getInt();
    int depth = ihdr.get();
    int colour = ihdr.get();
    int pixelBytes = Math.max(1, channels(colour, depth) * depth / Byte.SIZE);
    EncodedImage.requireSize(
        Integer.toUnsignedLong(width), Integer.toUnsignedLong(height), pixelBytes);
    keepData(colour == PALETTE);
    Colours colours = colour == GRAY && depth > Byte.SIZE ? Colours.DEEP_GRAY : Colours.PLAIN;
    return new EncodedImage(
        file, EncodedImage.Coding.PNG, width, height, pixelBytes, colours, tags.orientation());
  }

  private void keep(ByteBuffer chunk) {
    if (stripped != null) {
      stripped.put(chunk.duplicate());
    }
  }

  private static int channels(int colour, int depth) throws ImageException {
    boolean whole = depth == 8 || depth == 16;
    boolean packed = depth == 1 || depth == 2 || depth == 4;
    boolean known =
        switch (colour) {
          case GRAY -> whole || packed;
          case PALETTE -> depth == 8 || packed;
          case RGB, GRAY_ALPHA, RGB_ALPHA -> whole;
          default -> false;
        };
    if (!known) {
      throw new ImageException(
          "a damaged PNG: colour type %d with %d bits a sample".formatted(colour, depth));
    }
    return switch (colour) {
      case RGB -> 3;
      case RGB_ALPHA -> 4;
      case GRAY_ALPHA -> 2;
      default -> 1;
    };
  }

  private void keepData(boolean needsPalette) throws ImageException {
    boolean palette = false;
    boolean data = false;
    // A file that ends within its pixels fails in the decoder.
    while (!data || in.remaining() >= CHUNK_OVERHEAD) {
      ByteBuffer chunk = next();
      String type = type(chunk);
      if (type.equals("IEND")) {
        break;
      }
      data |= type.equals("IDAT");
      ByteBuffer content =
          (data ? chunk : checked(chunk)).slice(2 * TYPE_BYTES, chunk.limit() - CHUNK_OVERHEAD);
      switch (type) {
        case "IDAT" -> keep(chunk);
        case "PLTE" -> {
          // In a true-colour image, the palette is only a display hint.
          if (needsPalette && !palette && !data) {
            keep(chunk);
            palette = true;
          }
        }
        case "eXIf" -> tags.addExif(content);
        case "tEXt", "zTXt", "iTXt" -> readText(type, content);
        default -> {}
      }
    }
    keep(ByteBuffer.wrap(END));
    if (!data || (needsPalette && !palette)) {
      throw new ImageException("a damaged PNG: it has no " + (data ? "palette" : "image data"));
    }
  }

  private void readText(String type, ByteBuffer content) {
    String keyword = field(content);
    if (keyword.equals("exif") && type.equals("tEXt")) {
      tags.addExif(content);
    }
    if (!(keyword.equals(XMP) || keyword.equals(HEX_EXIF)) || textsLeft-- <= 0) {
      return;
    }
    try {
      ByteBuffer text = text(type, content);
      if (keyword.equals(XMP)) {
        tags.addXmp(text);
      } else {
        // Three lines of heading precede the digits.
        String digits = StandardCharsets.ISO_8859_1.decode(text).toString().split("\n", 4)[3];
        tags.addExif(ByteBuffer.wrap(HexFormat.of().parseHex(digits.replaceAll("\\s", ""))));
      }
    } catch (DataFormatException | RuntimeException damaged) {
      // The pixels are readable without the metadata.
    }
  }

  /** Returns the start of the text that follows a keyword. */
  private static ByteBuffer text(String type, ByteBuffer content) throws DataFormatException {
    boolean compressed = !type.equals("tEXt") && (content.get() != 0 || type.equals("zTXt"));
    if (type.equals("iTXt")) {
      // The method of compression, the language and the translated keyword come first.
      content.get();
      field(content);
      field(content);
    }
    if (!compressed) {
      return content.limit(Math.min(content.limit(), Orientation.Tags.MAX_BYTES));
    }
    ByteBuffer text = ByteBuffer.allocate(Orientation.Tags.MAX_BYTES);
    Inflater inflater = new Inflater();
    try {
      inflater.setInput(content);
      inflater.inflate(text);
      return text.flip();
    } finally {
      inflater.end();
    }
  }

  /** Reads a keyword or a language, and the zero that ends it. */
  private static String field(ByteBuffer content) {
    StringBuilder field = new StringBuilder();
    while (content.hasRemaining() && field.length() <= MAX_KEYWORD_BYTES) {
      char letter = (char) content.get();
      if (letter == 0) {
        break;
      }
      field.append(letter);
    }
    return field.toString();
  }

  private ByteBuffer next() throws ImageException {
    int length = in.remaining() < CHUNK_OVERHEAD ? -1 : in.getInt(in.position());
    if (length < 0 || length > in.remaining() - CHUNK_OVERHEAD) {
      throw new ImageException("a PNG that ends early");
    }
    ByteBuffer chunk = in.slice(in.position(), CHUNK_OVERHEAD + length);
    in.position(in.position() + chunk.limit());
    return chunk;
  }

  private static ByteBuffer checked(ByteBuffer chunk) throws ImageException {
    CRC32 crc = new CRC32();
    crc.update(chunk.slice(Integer.BYTES, chunk.limit() - 2 * Integer.BYTES));
    if (chunk.getInt(chunk.limit() - Integer.BYTES) != (int) crc.getValue()) {
      throw new ImageException("a damaged PNG: a chunk has a wrong checksum");
    }
    return chunk;
  }

  private static String type(ByteBuffer chunk) {
    byte[] type = new byte[TYPE_BYTES];
    chunk.get(Integer.BYTES, type);
    return new String(type, StandardCharsets.US_ASCII);
  }
}
