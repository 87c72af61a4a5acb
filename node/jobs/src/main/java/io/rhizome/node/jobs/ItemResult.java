// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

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

  private static final int MAX_ERROR_CHARACTERS = 1_000;

  /** The meaning of a result's value. */
  public enum Kind {
    /** An encoded {@code ModelInferResponse}. */
    ANSWER(0),
    /** An error message in UTF-8. */
    ERROR(1),
    /** The SHA-256 of an encoded {@code ModelInferResponse} that is stored in the journal. */
    STORED(2);

    private final int code;

    Kind(int code) {
      this.code = code;
    }

    int code() {
      return code;
    }

    static Kind of(int code) {
      for (Kind kind : values()) {
        if (kind.code == code) {
          return kind;
        }
      }
      throw new IllegalArgumentException("unknown result kind " + code);
    }
  }

  /** Creates a failed result. Truncates a long message. */
  public static ItemResult error(int item, String why) {
    String bounded = why.substring(0, Math.min(why.length(), MAX_ERROR_CHARACTERS));
    return new ItemResult(item, Kind.ERROR, bounded.getBytes(StandardCharsets.UTF_8));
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
