// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import io.rhizome.node.executor.Ffmpeg;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Image and audio formats, detected by their magic bytes. */
public enum MediaFormat {
  PNG("PNG", Kind.IMAGE, 0, "\u0089PNG"),
  JPEG("JPEG", Kind.IMAGE, 0, "\u00ff\u00d8\u00ff"),
  GIF("GIF", Kind.IMAGE, 0, "GIF8"),
  BMP("BMP", Kind.IMAGE, 0, "BM"),
  TIFF("TIFF", Kind.IMAGE, 0, "II*\0"),
  TIFF_BIG_ENDIAN("TIFF", Kind.IMAGE, 0, "MM\0*"),
  BIG_TIFF("TIFF", Kind.IMAGE, 0, "II+\0"),
  BIG_TIFF_BIG_ENDIAN("TIFF", Kind.IMAGE, 0, "MM\0+"),
  ICO("ICO", Kind.OTHER_IMAGE, 0, "\0\0\1\0"),
  WEBP("WebP", Kind.IMAGE, 8, "WEBP"),
  AVIF("AVIF", Kind.OTHER_IMAGE, 4, "ftypavi"),
  HEIC("HEIC", Kind.OTHER_IMAGE, 4, "ftyphe"),
  HEIF("HEIC", Kind.OTHER_IMAGE, 4, "ftypmif1"),
  WAV("WAV", Kind.RECORDING, 8, "WAVE"),
  AIFF("AIFF", Kind.RECORDING, 8, "AIF"),
  AU("AU", Kind.RECORDING, 0, ".snd"),
  MP3("MP3", 0, "ID3", "mp3"),
  // Without tags, a file begins with a frame: of MPEG 1, 2 or 2.5, without a checksum or with one.
  MP3_1("MP3", 0, "\u00ff\u00fb", "mp3"),
  MP3_1_CHECKED("MP3", 0, "\u00ff\u00fa", "mp3"),
  MP3_2("MP3", 0, "\u00ff\u00f3", "mp3"),
  MP3_2_CHECKED("MP3", 0, "\u00ff\u00f2", "mp3"),
  MP3_2_5("MP3", 0, "\u00ff\u00e3", "mp3"),
  MP3_2_5_CHECKED("MP3", 0, "\u00ff\u00e2", "mp3"),
  AAC("AAC", 0, "\u00ff\u00f1", "aac"),
  AAC_OF_MPEG_2("AAC", 0, "\u00ff\u00f9", "aac"),
  FLAC("FLAC", 0, "fLaC", "flac"),
  OGG("Ogg", 0, "OggS", "ogg"),
  WEBM("WebM", 0, "\u001aE\u00df\u00a3", "matroska"),
  /** Recorders write many brands of MP4. Those of images must come earlier in this list. */
  M4A("M4A", 4, "ftyp", "mov");

  private static final int ID3_SIZE_OFFSET = 6;
  private static final int ID3_HEADER_BYTES = 10;

  /** The start of Base64, with or without the head of a data URL. */
  private static final Pattern BASE64 =
      Pattern.compile("(data:[^,]*;base64,)?(?=[A-Za-z0-9+/]{32})");

  private static final int BASE64_HEAD_BYTES = 160;

  /** The characters that {@link #BASE64} finds at least. They hold the signature of any format. */
  private static final int BASE64_SIGNATURE_CHARS = 32;

  private final String text;
  private final Kind kind;
  private final int offset;
  private final String signature;
  private final String demuxer;

  /** Nodes decode all kinds but OTHER_IMAGE, which is only recognised. */
  private enum Kind {
    IMAGE,
    OTHER_IMAGE,
    RECORDING,
    COMPRESSED_RECORDING
  }

  MediaFormat(String text, Kind kind, int offset, String signature) {
    this(text, kind, offset, signature, "");
  }

  /** A recording that {@link Ffmpeg} reads with that demuxer. */
  MediaFormat(String text, int offset, String signature, String demuxer) {
    this(text, Kind.COMPRESSED_RECORDING, offset, signature, demuxer);
  }

  MediaFormat(String text, Kind kind, int offset, String signature, String demuxer) {
    this.demuxer = demuxer;
    this.text = text;
    this.kind = kind;
    this.offset = offset;
    this.signature = signature;
  }

  /** The format of a file; empty if it is none of these. */
  public static Optional<MediaFormat> of(ByteBuffer file) {
    return bySignature(file).map(format -> format == MP3 ? afterTag(file.slice()) : format);
  }

  /** Decodes a file of these formats that was sent as Base64. Returns other bytes as they are. */
  public static ByteBuffer withoutBase64(ByteBuffer sent) {
    Matcher start =
        BASE64.matcher(
            StandardCharsets.ISO_8859_1.decode(
                sent.slice(sent.position(), Math.min(sent.remaining(), BASE64_HEAD_BYTES))));
    if (!start.lookingAt()) {
      return sent;
    }
    try {
      ByteBuffer file = Base64.getMimeDecoder().decode(sent.slice().position(start.end())).slice();
      return of(file).isPresent() ? file : sent;
    } catch (IllegalArgumentException notBase64) {
      return sent;
    }
  }

  /**
   * Tells an image from a text, where either may stand. An image is a file, its Base64, or a {@code
   * data:} URL. A text may begin as a file does, but has no control characters in place of a
   * header.
   */
  public static boolean isImageRatherThanText(ByteBuffer sent) {
    ByteBuffer head = sent.slice(sent.position(), Math.min(sent.remaining(), BASE64_HEAD_BYTES));
    if (of(head).filter(MediaFormat::isImage).isPresent()) {
      return IntStream.range(0, head.limit()).anyMatch(i -> head.get(i) >= 0 && head.get(i) < '\t')
          || head.get(0) < 0;
    }
    String start = StandardCharsets.ISO_8859_1.decode(head).toString();
    Matcher encoded = BASE64.matcher(start);
    if (!encoded.lookingAt() || encoded.group(1) != null) {
      return start.startsWith("data:image/") || encoded.lookingAt();
    }
    byte[] decoded = Base64.getDecoder().decode(start.substring(0, BASE64_SIGNATURE_CHARS));
    return of(ByteBuffer.wrap(decoded)).filter(MediaFormat::isImage).isPresent();
  }

  /** Taggers also put ID3 before AAC and FLAC. The tag's size has seven bits in each byte. */
  private static MediaFormat afterTag(ByteBuffer file) {
    int size = 0;
    for (int i = ID3_SIZE_OFFSET; i < Math.min(ID3_HEADER_BYTES, file.limit()); i++) {
      size = size << 7 | (file.get(i) & 0x7f);
    }
    return bySignature(file.position(Math.min(file.limit(), ID3_HEADER_BYTES + size)))
        .filter(format -> format == AAC || format == AAC_OF_MPEG_2 || format == FLAC)
        .orElse(MP3);
  }

  private static Optional<MediaFormat> bySignature(ByteBuffer file) {
    return Arrays.stream(values()).filter(format -> format.begins(file)).findFirst();
  }

  /** True if nodes decode a file of this format. */
  public static boolean isDecoded(ByteBuffer file) {
    return of(file).filter(f -> f.kind != Kind.OTHER_IMAGE).isPresent();
  }

  private boolean begins(ByteBuffer file) {
    ByteBuffer bytes = ByteBuffer.wrap(signature.getBytes(StandardCharsets.ISO_8859_1));
    return file.remaining() >= offset + bytes.remaining()
        && file.slice(file.position() + offset, bytes.remaining()).equals(bytes)
        && (this != BMP || BmpFile.hasHeader(file));
  }

  /** Returns ffmpeg's name of a compressed recording's format; empty for other formats. */
  public Optional<String> demuxer() {
    return kind == Kind.COMPRESSED_RECORDING ? Optional.of(demuxer) : Optional.empty();
  }

  /** Returns the media type of an image that nodes decode. */
  public String imageType() {
    return "image/" + text.toLowerCase(Locale.ROOT);
  }

  /** True for images, false for recordings. */
  public boolean isImage() {
    return kind == Kind.IMAGE || kind == Kind.OTHER_IMAGE;
  }

  /** Names the format, with the remedy if nodes do not decode it. */
  public String advice() {
    return switch (kind) {
      case IMAGE -> "a " + text + " image";
      case OTHER_IMAGE ->
          ("AI".indexOf(text.charAt(0)) < 0 ? "a " : "an ")
              + text
              + " image; send it as PNG or JPEG";
      case RECORDING, COMPRESSED_RECORDING -> "a recording as " + text;
    };
  }
}
