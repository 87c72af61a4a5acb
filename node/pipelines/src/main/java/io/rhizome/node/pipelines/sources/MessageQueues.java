// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import io.rhizome.node.base.queue.DiskQueue;
import io.rhizome.node.base.queue.QueueLosses;
import io.rhizome.node.base.runtime.PrivateDirectory;
import io.rhizome.node.policy.resources.BacklogLosses;
import io.rhizome.store.DiskReserve;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The messages of one pipeline that wait on this node's disk. They outlast the node's time as the
 * pipeline's owner. Those that a former owner has moved here are usually older than the node's own,
 * so they have a queue of their own, and run first. Thread-safe.
 */
public final class MessageQueues {
  /** The bound of each queue: about two million sensor readings. */
  public static final long MAX_BYTES = 256 << 20;

  /**
   * An empty directory beside the queues. A node that sets them aside deletes it as an empty queue,
   * as does release 0.6.
   */
  public static final String IN_USE = "_in-use";

  /** A result has up to this much besides the snapshot of its message. */
  private static final long RESULT_BYTES = 1 << 20;

  /** The messages that this node took from the broker. */
  final DiskQueue own;

  /** The messages that former owners took. */
  final DiskQueue moved;

  final QueueLosses losses;
  final MessageOrder order;

  private final Supplier<Optional<String>> denialReason;
  private final BooleanSupplier expectsOlder;
  private final LongSupplier nanos;
  private final DiskReserve reserve;
  private final int sinks;
  private final Path inUse;

  /** The messages that arrived before this time of day had been set aside. */
  private volatile long setAsideMillis;

  private final AtomicLong largestBytes = new AtomicLong();

  /** The reason why messages neither reach the disk nor leave it; empty if there is none. */
  private volatile String obstacle = "";

  /**
   * Opens the queues of earlier runs. Blocks.
   *
   * @param directory the pipeline's directory, which has the queues of its sinks too
   * @param sinks the number of those queues
   * @param denialReason returns the reason why no message may be queued now, if there is one
   * @param expectsOlder returns true while a former owner may still move messages here
   */
  public MessageQueues(
      Path directory,
      int sinks,
      long maxBytes,
      Supplier<Optional<String>> denialReason,
      BooleanSupplier expectsOlder,
      MessageOrder order,
      LongSupplier nanos,
      long wallMillis)
      throws IOException {
    own = open(directory.resolve(BacklogLosses.OWN_MESSAGES), maxBytes);
    moved = open(directory.resolve(BacklogLosses.MOVED_MESSAGES), maxBytes);
    losses = new QueueLosses("messages", own, moved);
    reserve = DiskReserve.of(directory);
    inUse = directory.resolve(IN_USE);
    setAsideMillis = size() > 0 && !Files.isDirectory(inUse) ? wallMillis : Long.MIN_VALUE;
    this.sinks = sinks;
    this.order = order;
    this.denialReason = denialReason;
    this.nanos = nanos;
    this.expectsOlder = expectsOlder;
  }

  private static DiskQueue open(Path directory, long maxBytes) throws IOException {
    return DiskQueue.open(directory, maxBytes, DiskQueue.WhenFull.REFUSE);
  }

  /** The number of waiting messages. Does not block. */
  public long size() {
    return own.size() + moved.size();
  }

  /** The number of messages in damaged files. Does not block. */
  public long damaged() {
    return own.dropped() + moved.dropped();
  }

  /** Returns the queue with the oldest messages. */
  public DiskQueue oldest() {
    return moved.size() > 0 ? moved : own;
  }

  /** Forces a former owner's messages to disk, or throws and keeps none. Blocks. */
  public void addMoved(List<byte[]> records) throws IOException {
    var _ = add(moved, records);
  }

  boolean expectsOlder() {
    return expectsOlder.getAsBoolean();
  }

  /** Forces messages to disk, and returns the sequence number of the first. Blocks. */
  long addOwn(List<byte[]> records) throws IOException {
    return add(own, records);
  }

  private synchronized long add(DiskQueue queue, List<byte[]> records) throws IOException {
    Optional<String> reason = denialReason.get();
    if (reason.isPresent()) {
      throw new IOException(reason.get());
    }
    requireRoomForResults(records);
    if (size() == 0) {
      PrivateDirectory.create(inUse);
      setAsideMillis = Long.MIN_VALUE;
    }
    return queue.append(records);
  }

  /** True if no message waits, once a write that is under way has ended. Blocks. */
  public synchronized boolean isEmptyAfterWrites() {
    return size() == 0;
  }

  /** True if a message of this time had been set aside, so that newer ones may have run. */
  boolean wasSetAside(long timeMillis) {
    return timeMillis < setAsideMillis;
  }

  /** Messages that filled the disk could never leave it, because their results would not fit. */
  private void requireRoomForResults(List<byte[]> records) throws IOException {
    if (sinks > 0) {
      LongSummaryStatistics sizes =
          records.stream().mapToLong(record -> record.length).summaryStatistics();
      long largest = largestBytes.accumulateAndGet(sizes.getMax(), Math::max);
      reserve.require(sizes.getSum() + sinks * (2 * largest + RESULT_BYTES));
    }
  }

  void setObstacle(String reason) {
    obstacle = reason;
  }

  /** Describes recent losses, and why the queue takes no messages. Does not block. */
  public Optional<String> fault() {
    String reason = obstacle;
    String lost = losses.count() == 0 ? "" : losses.describe(nanos.getAsLong()).orElse("");
    String both = lost.contains(reason) ? lost : lost.isEmpty() ? reason : reason + "; " + lost;
    return Optional.of(both).filter(text -> !text.isEmpty());
  }
}
