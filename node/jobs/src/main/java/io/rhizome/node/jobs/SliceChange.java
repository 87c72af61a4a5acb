// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * A conditional update of a slice's state.
 *
 * @param claimant the requesting node
 * @param beat the expected {@link SliceState#beat}
 * @param failed the number of failed items for {@code FINISH}, and the {@link SliceState#stepEnd}
 *     for {@code RENEW}
 */
public record SliceChange(Kind kind, String claimant, long beat, int failed) {
  /** The requested transition. */
  public enum Kind {
    /** Acquires the claim. */
    CLAIM(0),
    /** Extends the claim's lease. */
    RENEW(1),
    /** Releases the claim. */
    RELEASE(2),
    /** Marks the slice as done. */
    FINISH(3),
    /** Reopens the slice for its failed items. */
    RETRY(4);

    private final int code;

    Kind(int code) {
      this.code = code;
    }

    private static Kind of(int code) {
      for (Kind kind : values()) {
        if (kind.code == code) {
          return kind;
        }
      }
      throw new IllegalArgumentException("unknown slice change code " + code);
    }
  }

  /** Claims a slice if its state is unchanged. */
  public static SliceChange claim(String claimant, SliceState seen) {
    return new SliceChange(Kind.CLAIM, claimant, seen.beat(), 0);
  }

  public static SliceChange renew(SliceState claimed) {
    return renew(claimed, claimed.stepEnd());
  }

  /** Renews a claim, and sets its {@link SliceState#stepEnd}. */
  public static SliceChange renew(SliceState claimed, int stepEnd) {
    return new SliceChange(Kind.RENEW, claimed.owner(), claimed.beat(), stepEnd);
  }

  public static SliceChange release(SliceState claimed) {
    return new SliceChange(Kind.RELEASE, claimed.owner(), claimed.beat(), 0);
  }

  /** Marks a slice as done once every item has a result. */
  public static SliceChange finish(SliceState claimed, int failed) {
    return new SliceChange(Kind.FINISH, claimed.owner(), claimed.beat(), failed);
  }

  /** Reopens a slice after its failed results were deleted. */
  public static SliceChange retry(SliceState done) {
    return new SliceChange(Kind.RETRY, "", done.beat(), 0);
  }

  /** Encodes the change for the wire. */
  public byte[] encode() {
    byte[] name = claimant.getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.allocate(1 + 8 + 4 + name.length)
        .put((byte) kind.code)
        .putLong(beat)
        .putInt(failed)
        .put(name)
        .array();
  }

  /** Reads what {@link #encode} wrote. */
  public static SliceChange decode(byte[] sent) {
    ByteBuffer in = ByteBuffer.wrap(sent);
    Kind kind = Kind.of(in.get());
    long beat = in.getLong();
    int failed = in.getInt();
    byte[] name = new byte[in.remaining()];
    in.get(name);
    return new SliceChange(kind, new String(name, StandardCharsets.UTF_8), beat, failed);
  }
}
