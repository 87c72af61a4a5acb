// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import com.google.protobuf.ByteString;
import io.rhizome.store.Digest;
import java.util.HexFormat;

/**
 * A frame or a message.
 *
 * @param id the id of its result, which is the same on every node that reads this input
 * @param topic empty for a frame
 * @param timeMillis the time of arrival; for a file that is played once, the position in it
 * @param acknowledge to be called once the result is safe; does not block
 */
public record SourceInput(
    String id,
    String topic,
    ByteString content,
    long timeMillis,
    long arrivedNanos,
    Runnable acknowledge) {

  private static final int ID_BYTES = 16;

  /** Derives an id from what identifies an input. */
  static String idOf(String description, ByteString content) {
    ByteString all = ByteString.copyFromUtf8(description + "\n").concat(content);
    return HexFormat.of().formatHex(Digest.sha256(all.asReadOnlyByteBuffer()).bytes(), 0, ID_BYTES);
  }
}
