// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.pipelines.sources;

import com.google.protobuf.ByteString;
import io.rhizome.store.Digest;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.HexFormat;

/**
 * A frame or a message.
 *
 * @param id the id of its result, which is the same on every node that reads this input
 * @param topic empty for a frame
 * @param timeMillis the time of arrival; for a file that is played once, the position in it
 * @param acknowledge to be called once, when the result is safe or a live input is dropped; does
 *     not block
 * @param oversize the error of an input that was too large to read, and has no content; else empty
 */
public record SourceInput(
    String id,
    String topic,
    ByteString content,
    long timeMillis,
    long arrivedNanos,
    Runnable acknowledge,
    String oversize) {

  private static final int ID_BYTES = 16;

  /** Creates an input that was read whole. */
  public SourceInput(
      String id,
      String topic,
      ByteString content,
      long timeMillis,
      long arrivedNanos,
      Runnable acknowledge) {
    this(id, topic, content, timeMillis, arrivedNanos, acknowledge, "");
  }

  /** Derives an id from what identifies an input. */
  static String idOf(String description, ByteString content) {
    MessageDigest sha256 = Digest.newSha256();
    sha256.update((description + "\n").getBytes(StandardCharsets.UTF_8));
    sha256.update(content.asReadOnlyByteBuffer());
    return HexFormat.of().formatHex(sha256.digest(), 0, ID_BYTES);
  }
}
