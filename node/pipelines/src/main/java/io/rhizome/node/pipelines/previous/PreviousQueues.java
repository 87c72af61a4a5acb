// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.previous;

import io.rhizome.gossip.Member;
import io.rhizome.node.pipelines.sources.MessageQueues;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Keeps queued messages away from release 0.6, which does not run them. A node goes back to it only
 * with empty queues, and seals them first, so that none is queued while it stops. Thread-safe.
 */
public final class PreviousQueues {
  /** A node stops well within this time. If it stays after all, the seal ends by itself. */
  static final long SEAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Supplier<List<MessageQueues>> queues;
  private final BooleanSupplier allOpen;
  private final LongSupplier nanos;
  private volatile long sealedUntilNanos;

  /**
   * Takes the open queues of all pipelines, each of which must obey {@link #denialReason}.
   *
   * @param allOpen returns false while a pipeline's queues are not among them, as after a start
   */
  public PreviousQueues(
      Supplier<List<MessageQueues>> queues, BooleanSupplier allOpen, LongSupplier nanos) {
    this.allOpen = allOpen;
    this.queues = queues;
    this.nanos = nanos;
    sealedUntilNanos = nanos.getAsLong();
  }

  /** True if a member takes no queued messages from a former owner. */
  public static boolean lacksQueues(Member member) {
    return member.protocol() < Member.PROTOCOL;
  }

  /** True if no queue has messages, or may have some. Does not block. */
  public boolean areEmpty() {
    return allOpen.getAsBoolean() && queues.get().stream().allMatch(queue -> queue.size() == 0);
  }

  /** Lets the queues take no more messages if all are empty, and else returns false. Blocks. */
  public boolean sealIfEmpty() {
    if (!areEmpty()) {
      return false;
    }
    sealedUntilNanos = nanos.getAsLong() + SEAL_NANOS;
    boolean empty = queues.get().stream().allMatch(MessageQueues::isEmptyAfterWrites);
    if (!empty) {
      sealedUntilNanos = nanos.getAsLong();
    }
    return empty;
  }

  /** Returns why the queues take no messages now. Does not block. */
  public Optional<String> denialReason() {
    return nanos.getAsLong() - sealedUntilNanos < 0
        ? Optional.of("the node is going back to an earlier release")
        : Optional.empty();
  }
}
