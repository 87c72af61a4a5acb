// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import io.rhizome.node.base.queue.DiskQueue;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Reads a queue of messages ahead of their results, and removes those that have one. Messages
 * finish in the order of the queue. Blocks. Not thread-safe.
 */
final class QueueCursor {
  private static final int BATCH_RECORDS = 256;
  private static final long BATCH_BYTES = 256 << 10;

  /** Each removal is a forced write. A crash repeats the messages since the last one. */
  private static final long REMOVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final DiskQueue queue;
  private final Deque<DiskQueue.Entry> batch = new ArrayDeque<>();

  /** The sequence number after that of the last message that has started. */
  private long next;

  private int running;

  /** The finished messages that are still in the queue, and the sequence number of the last. */
  private int finished;

  private long lastFinished;
  private long removedNanos;

  QueueCursor(DiskQueue queue, long nowNanos) {
    this.queue = queue;
    removedNanos = nowNanos;
  }

  boolean hasUnread() {
    return queue.size() > running + finished;
  }

  /** Starts the next message. Returns empty if the running ones must finish first. */
  Optional<DiskQueue.Entry> start() throws IOException {
    if (batch.isEmpty() && running == 0) {
      removeFinished();
      batch.addAll(queue.peek(BATCH_RECORDS, BATCH_BYTES));
    } else if (batch.isEmpty()) {
      List<DiskQueue.Entry> ahead = queue.peekFrom(next, BATCH_RECORDS, BATCH_BYTES);
      // A gap is a damaged record, which the queue counts once that is its oldest.
      if (!ahead.isEmpty() && ahead.get(0).sequence() == next) {
        batch.addAll(ahead);
      }
    }
    Optional<DiskQueue.Entry> entry = Optional.ofNullable(batch.poll());
    entry.ifPresent(first -> onStarted(first.sequence()));
    return entry;
  }

  /** Notes a message that runs. It may have started before it was queued. */
  void onStarted(long sequence) {
    running++;
    next = sequence + 1;
  }

  void onFinished(long sequence, long nowNanos) throws IOException {
    running--;
    finished++;
    lastFinished = sequence;
    if ((!hasUnread() && running == 0) || nowNanos - removedNanos >= REMOVAL_NANOS) {
      removedNanos = nowNanos;
      removeFinished();
    }
  }

  void removeFinished() throws IOException {
    if (finished > 0) {
      queue.acknowledge(lastFinished);
      finished = 0;
    }
  }
}
