// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/**
 * The result of one item.
 *
 * @param item the item's index
 * @param kind the meaning of {@code value}
 * @param value the payload, which must not be modified
 */
@SuppressWarnings("ArrayRecordComponent") // Avoids copying the payload.
public record ItemResult(int item, Kind kind, byte[] value) {
  /** The largest response that is stored inline in the site's store. */
  public static final int MAX_INLINE_BYTES = 16 * 1024;

  private static final int MAX_ERROR_BYTES = 1_000;

  /** The meaning of a result's value. */
  public enum Kind {
    /** An encoded {@code ModelInferResponse}. */
    ANSWER(0),
    /** An error message in UTF-8. */
    ERROR(1),
    /** The SHA-256 of an encoded {@code ModelInferResponse} that is stored in the journal. */
    STORED(2),
    /**
     * The SHA-256 of a pack in the journal: {@link SliceResults} with the answers of this item and
     * of others. Only a job with blocks of several items has packs.
     */
    PACKED(3);

    private static final List<Kind> ALL = List.of(values());

    private final int code;

    Kind(int code) {
      this.code = code;
    }

    int code() {
      return code;
    }

    static Kind of(int code) {
      for (Kind kind : ALL) {
        if (kind.code == code) {
          return kind;
        }
      }
      throw new IllegalArgumentException("unknown result kind " + code);
    }
  }

  /** Creates a failed result. Truncates a long message. */
  public static ItemResult error(int item, String why) {
    return error(item, why, MAX_ERROR_BYTES);
  }

  /** Creates a failed result whose message has at most so many bytes. */
  public static ItemResult error(int item, String why, int mostBytes) {
    ByteBuffer bounded = ByteBuffer.allocate(mostBytes);
    // An encoder stops before the first character that does not fit.
    var _ =
        StandardCharsets.UTF_8
            .newEncoder()
            .onMalformedInput(CodingErrorAction.REPLACE)
            .encode(CharBuffer.wrap(why), bounded, true);
    return new ItemResult(item, Kind.ERROR, Arrays.copyOf(bounded.array(), bounded.position()));
  }

  /** Returns the message of a failed result. */
  public String error() {
    return new String(value, StandardCharsets.UTF_8);
  }

  /** True if the result is too long for the site's store. */
  public boolean isLarge() {
    return value.length > MAX_INLINE_BYTES;
  }

  public boolean failed() {
    return kind == Kind.ERROR;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ItemResult that
        && item == that.item
        && kind == that.kind
        && Arrays.equals(value, that.value);
  }

  @Override
  public int hashCode() {
    return 31 * (31 * item + kind.code) + Arrays.hashCode(value);
  }
}
