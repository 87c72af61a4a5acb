// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * The claim state of a slice. The store applies every change atomically through {@link #after}, so
 * only one of two concurrent claims succeeds.
 *
 * <pre>
 * phase    event                           next
 * OPEN     claimed                         CLAIMED, attempts + 1
 * CLAIMED  renewed by the owner            CLAIMED
 * CLAIMED  claimed after the lease expired CLAIMED by the new owner, attempts + 1
 * CLAIMED  released by the owner           OPEN, attempts - 1
 * CLAIMED  finished by the owner           DONE
 * DONE     retried                         OPEN, attempts = 0
 * </pre>
 *
 * <p>The beat is a fencing token: an owner that finds a different beat has lost its claim. No
 * clocks are compared.
 *
 * @param owner the last claimant; empty for none
 * @param beat incremented by every change
 * @param attempts the number of claims that were not released
 * @param failed the number of failed items, once the slice is done; until then, its {@link
 *     #stepEnd}
 */
public record SliceState(Phase phase, String owner, long beat, int attempts, int failed) {
  /** The state of a slice that was never claimed. */
  public static final SliceState NEW = new SliceState(Phase.OPEN, "", 0, 0, 0);

  /** Replaces a state in a newer release's format. The slice is treated as offloaded. */
  public static final SliceState UNREAD = new SliceState(Phase.CLAIMED, "@", -1, 1, 0);

  private static final byte FORMAT = 1;

  /** The lifecycle of a slice. */
  public enum Phase {
    /** The slice is unclaimed. */
    OPEN(0),
    /** A node or another site is running the slice. */
    CLAIMED(1),
    /** Every item has a result. */
    DONE(2);

    private final int code;

    Phase(int code) {
      this.code = code;
    }

    private static Phase of(int code) {
      for (Phase phase : values()) {
        if (phase.code == code) {
          return phase;
        }
      }
      throw new IllegalArgumentException("unknown slice phase " + code);
    }
  }

  /**
   * Returns the number of the first item after the step that an owner last began in its search for
   * an item that crashes nodes. It outlives the claim. It is 0 if there is no such step, and always
   * in a job without blocks.
   */
  public int stepEnd() {
    return phase == Phase.DONE ? 0 : failed;
  }

  /** Returns the state after a change, or empty if the change is stale. */
  public Optional<SliceState> after(SliceChange change) {
    if (beat != change.beat()) {
      return Optional.empty();
    }
    long next = beat + 1;
    boolean held = phase == Phase.CLAIMED && owner.equals(change.claimant());
    return switch (change.kind()) {
      case CLAIM ->
          when(
              phase != Phase.DONE,
              new SliceState(Phase.CLAIMED, change.claimant(), next, attempts + 1, stepEnd()));
      case RENEW ->
          when(held, new SliceState(Phase.CLAIMED, owner, next, attempts, change.failed()));
      case RELEASE -> when(held, new SliceState(Phase.OPEN, "", next, attempts - 1, stepEnd()));
      case FINISH -> when(held, new SliceState(Phase.DONE, owner, next, attempts, change.failed()));
      case RETRY -> when(phase == Phase.DONE, new SliceState(Phase.OPEN, "", next, 0, 0));
    };
  }

  private static Optional<SliceState> when(boolean may, SliceState next) {
    return may ? Optional.of(next) : Optional.empty();
  }

  /** Encodes the state for the store. */
  public byte[] encode() {
    byte[] name = owner.getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.allocate(2 + 8 + 4 + 4 + name.length)
        .put(FORMAT)
        .put((byte) phase.code)
        .putLong(beat)
        .putInt(attempts)
        .putInt(failed)
        .put(name)
        .array();
  }

  /**
   * Decodes the output of {@link #encode}.
   *
   * @throws IllegalArgumentException if it is malformed
   */
  public static SliceState decode(byte[] stored) {
    ByteBuffer in = ByteBuffer.wrap(stored);
    if (stored.length < 18 || in.get() != FORMAT) {
      throw new IllegalArgumentException(
          stored.length + " bytes are not a slice state of a known format");
    }
    Phase phase = Phase.of(in.get());
    long beat = in.getLong();
    int attempts = in.getInt();
    int failed = in.getInt();
    byte[] name = new byte[in.remaining()];
    in.get(name);
    String owner = new String(name, StandardCharsets.UTF_8);
    return new SliceState(phase, owner, beat, attempts, failed);
  }
}
