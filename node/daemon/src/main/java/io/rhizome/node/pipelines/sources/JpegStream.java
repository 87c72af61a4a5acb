// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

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
  private static final int MAX_IMAGE_BYTES = 16 << 20;

  private final InputStream in;

  JpegStream(InputStream in) {
    this.in = in;
  }

  /** Returns the next image, or null if the stream ends before it is complete. */
  @Nullable ByteString next() throws IOException {
    long length = -1;
    for (String line = readLine(); line != null; line = readLine()) {
      if (line.matches(LENGTH + " *\\d{1,10}")) {
        length = Long.parseLong(line.substring(LENGTH.length()).strip());
      } else if (line.isEmpty() && length > MAX_IMAGE_BYTES) {
        throw new IOException("a frame has %d bytes; lower source.width".formatted(length));
      } else if (line.isEmpty() && length >= 0) {
        byte[] image = new byte[(int) length];
        return in.readNBytes(image, 0, image.length) < length
            ? null
            : UnsafeByteOperations.unsafeWrap(image);
      }
    }
    return null;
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
