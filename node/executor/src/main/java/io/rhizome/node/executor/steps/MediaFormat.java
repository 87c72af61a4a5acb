// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.steps;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;

/** Image and audio formats, detected by their magic bytes. */
public enum MediaFormat {
  PNG("PNG", Kind.IMAGE, 0, "\u0089PNG"),
  JPEG("JPEG", Kind.IMAGE, 0, "\u00ff\u00d8\u00ff"),
  GIF("GIF", Kind.OTHER_IMAGE, 0, "GIF8"),
  BMP("BMP", Kind.OTHER_IMAGE, 0, "BM"),
  TIFF("TIFF", Kind.OTHER_IMAGE, 0, "II*\0"),
  TIFF_BIG_ENDIAN("TIFF", Kind.OTHER_IMAGE, 0, "MM\0*"),
  ICO("ICO", Kind.OTHER_IMAGE, 0, "\0\0\1\0"),
  WEBP("WebP", Kind.OTHER_IMAGE, 8, "WEBP"),
  AVIF("AVIF", Kind.OTHER_IMAGE, 4, "ftypavi"),
  HEIC("HEIC", Kind.OTHER_IMAGE, 4, "ftyphe"),
  HEIF("HEIC", Kind.OTHER_IMAGE, 4, "ftypmif1"),
  WAV("WAV", Kind.RECORDING, 8, "WAVE"),
  AIFF("AIFF", Kind.RECORDING, 8, "AIF"),
  AU("AU", Kind.RECORDING, 0, ".snd"),
  MP3("MP3", Kind.OTHER_RECORDING, 0, "ID3"),
  MP3_WITHOUT_TITLE("MP3", Kind.OTHER_RECORDING, 0, "\u00ff\u00fb"),
  FLAC("FLAC", Kind.OTHER_RECORDING, 0, "fLaC"),
  OGG("Ogg", Kind.OTHER_RECORDING, 0, "OggS"),
  M4A("M4A", Kind.OTHER_RECORDING, 4, "ftypM4A");

  private final String text;
  private final Kind kind;
  private final int offset;
  private final String signature;

  /** Nodes decode IMAGE and RECORDING. The other kinds are only recognised. */
  private enum Kind {
    IMAGE,
    OTHER_IMAGE,
    RECORDING,
    OTHER_RECORDING
  }

  MediaFormat(String text, Kind kind, int offset, String signature) {
    this.text = text;
    this.kind = kind;
    this.offset = offset;
    this.signature = signature;
  }

  /** The format of a file; empty if it is none of these. */
  public static Optional<MediaFormat> of(ByteBuffer file) {
    return Arrays.stream(values()).filter(format -> format.begins(file)).findFirst();
  }

  /** True if nodes decode a file of this format. */
  public static boolean isDecoded(ByteBuffer file) {
    return of(file).filter(f -> f.kind == Kind.IMAGE || f.isDecodedRecording()).isPresent();
  }

  private boolean begins(ByteBuffer file) {
    ByteBuffer bytes = ByteBuffer.wrap(signature.getBytes(StandardCharsets.ISO_8859_1));
    return file.remaining() >= offset + bytes.remaining()
        && file.slice(file.position() + offset, bytes.remaining()).equals(bytes);
  }

  /** True for recordings that nodes decode. */
  public boolean isDecodedRecording() {
    return kind == Kind.RECORDING;
  }

  boolean isImage() {
    return kind == Kind.IMAGE || kind == Kind.OTHER_IMAGE;
  }

  /** Names the format, with the remedy if nodes do not decode it. */
  public String advice() {
    return switch (kind) {
      case IMAGE -> "a " + text + " image";
      case OTHER_IMAGE -> "a " + text + " image; send it as PNG or JPEG";
      case RECORDING -> "a recording as " + text;
      case OTHER_RECORDING -> "a recording as " + text + "; convert it: ffmpeg -i FILE a.wav";
    };
  }
}
