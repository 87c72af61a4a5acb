// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.pipelines.sources;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.io.InputStream;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Reads the images that the muxer {@code mpjpeg} of {@code ffmpeg} writes. Blocks. */
final class JpegStream {
  private static final String LENGTH = "content-length:";
  private static final int MAX_LINE_BYTES = 256;
  private static final int DISCARD_BYTES = 8_192;

  private final InputStream in;
  private final int maxBytes;

  /** An image and its size. One that is too large is skipped, and has no content. */
  record Frame(ByteString content, long bytes) {}

  JpegStream(InputStream in, int maxBytes) {
    this.in = in;
    this.maxBytes = maxBytes;
  }

  /** Returns the next image, or null if the stream ends before it is complete. */
  @Nullable Frame next() throws IOException {
    long length = -1;
    for (String line = readLine(); line != null; line = readLine()) {
      if (line.matches(LENGTH + " *\\d{1,10}")) {
        length = Long.parseLong(line.substring(LENGTH.length()).strip());
      } else if (line.isEmpty() && length > maxBytes) {
        return discard(length) ? new Frame(ByteString.EMPTY, length) : null;
      } else if (line.isEmpty() && length >= 0) {
        byte[] image = new byte[(int) length];
        return in.readNBytes(image, 0, image.length) < length
            ? null
            : new Frame(UnsafeByteOperations.unsafeWrap(image), length);
      }
    }
    return null;
  }

  /** Returns false if the stream ends first. A pipe cannot seek, so this reads. */
  private boolean discard(long bytes) throws IOException {
    byte[] buffer = new byte[DISCARD_BYTES];
    for (long left = bytes; left > 0; left -= buffer.length) {
      int count = (int) Math.min(left, buffer.length);
      if (in.readNBytes(buffer, 0, count) < count) {
        return false;
      }
    }
    return true;
  }

  private @Nullable String readLine() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        return null;
      }
      if (line.length() == MAX_LINE_BYTES) {
        throw new IOException("ffmpeg wrote something other than images");
      }
      line.append((char) next);
    }
    return line.toString().strip().toLowerCase(Locale.ROOT);
  }
}
