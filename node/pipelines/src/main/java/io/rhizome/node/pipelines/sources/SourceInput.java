// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rhizome.node.executor.image.MediaFormat;
import io.rhizome.store.Digest;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A frame or a message.
 *
 * @param id the id of its result, which is the same on every node that reads this input
 * @param topic empty for a frame
 * @param content the payload of a message; empty for a frame
 * @param timeMillis the time of a message's arrival, or of a frame by its stamp; for a file that is
 *     played once, the position in it
 * @param arrivedNanos the time from which the input's lag counts
 * @param acknowledge to be called once, when the result is safe or a live input is dropped; does
 *     not block
 * @param oversize the error of an input that was too large to read, and has no content; else empty
 * @param marks further fields of the input's result; must not be modified
 */
public record SourceInput(
    String id,
    String topic,
    ByteString content,
    long timeMillis,
    long arrivedNanos,
    Runnable acknowledge,
    String oversize,
    @Nullable Frame frame,
    ObjectNode marks) {

  /** The mark of a message that the broker had stored before the subscription. */
  static final String RETAINED = "retained";

  /** The mark of a message that a former owner had queued, and that newer ones have passed. */
  static final String LATE = "late";

  private static final int ID_BYTES = 16;

  /** Creates a message that was read whole. */
  public SourceInput(
      String id,
      String topic,
      ByteString content,
      long timeMillis,
      long arrivedNanos,
      Runnable acknowledge) {
    this(
        id,
        topic,
        content,
        timeMillis,
        arrivedNanos,
        acknowledge,
        "",
        null,
        JsonNodeFactory.instance.objectNode());
  }

  /** Returns a copy whose result has one more field. */
  public SourceInput withMark(String name, JsonNode value) {
    return new SourceInput(
        id,
        topic,
        content,
        timeMillis,
        arrivedNanos,
        acknowledge,
        oversize,
        frame,
        marks.deepCopy().set(name, value));
  }

  public boolean isRetained() {
    return marks.has(RETAINED);
  }

  /** True for a message that says nothing about the present state of its device. */
  public boolean isOutdated() {
    return isRetained() || marks.has(LATE);
  }

  /** True for a frame, and for a message that is an image. */
  public boolean hasImage() {
    ByteBuffer file = content.asReadOnlyByteBuffer();
    return frame != null
        || (MediaFormat.isDecoded(file)
            && MediaFormat.of(file).filter(MediaFormat::isImage).isPresent());
  }

  /** Returns the image as a file. The first call for a frame encodes a JPEG, and blocks. */
  public Optional<ByteString> image() {
    if (frame != null) {
      return Optional.of(UnsafeByteOperations.unsafeWrap(frame.image().jpeg()));
    }
    return hasImage() ? Optional.of(content) : Optional.empty();
  }

  /** Derives an id from what identifies an input. */
  static String idOf(String description, ByteString content) {
    MessageDigest sha256 = Digest.newSha256();
    sha256.update((description + "\n").getBytes(StandardCharsets.UTF_8));
    sha256.update(content.asReadOnlyByteBuffer());
    return HexFormat.of().formatHex(sha256.digest(), 0, ID_BYTES);
  }
}
