// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.queue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * Counts the records that never reach their receiver, and describes them and the faults of their
 * queue for a problem. Thread-safe; does not block.
 */
public final class QueueLosses {
  /** A fault is reported for this long, so that an alert can fire and an operator can see it. */
  private static final long REPORT_NANOS = Duration.ofMinutes(10).toNanos();

  private final List<DiskQueue> queues;
  private final String unit;
  private long notQueued;
  private long refused;
  private String refusal = "";
  private long seenFaults;
  private long faultNanos;

  /**
   * Follows the queues of one receiver.
   *
   * @param unit the name of their records, such as "results"
   */
  public QueueLosses(String unit, DiskQueue... queues) {
    this.queues = List.of(queues);
    this.unit = unit;
  }

  /** Counts records that the queue did not take, and that are not offered again. */
  public synchronized void onNotQueued(int records) {
    notQueued += records;
  }

  /** Counts records that are dropped because the receiver refuses them. */
  public synchronized void onRefused(long records, String reason) {
    refused += records;
    refusal = reason;
  }

  /** The lost records since the queue was opened. */
  public synchronized long count() {
    return sum(DiskQueue::dropped) + notQueued + refused;
  }

  /** The part of {@link #count} that the receiver refused. */
  public synchronized long refused() {
    return refused;
  }

  /** Describes the losses and the reason why the queue takes no more, while they are recent. */
  public synchronized Optional<String> describe(long nowNanos) {
    long allFaults = count() + sum(DiskQueue::failedWrites);
    if (allFaults != seenFaults) {
      seenFaults = allFaults;
      faultNanos = nowNanos;
    }
    if (Math.abs(nowNanos - faultNanos) >= REPORT_NANOS) {
      return Optional.empty();
    }
    List<String> faults = new ArrayList<>();
    queues.stream().map(DiskQueue::writeFault).filter(text -> !text.isEmpty()).forEach(faults::add);
    long damaged = sum(DiskQueue::damaged);
    addLoss(faults, count() - refused - damaged, "for lack of room");
    addLoss(faults, damaged, "or more in damaged or deleted files");
    addLoss(faults, refused, "that the receiver refused (" + refusal + ")");
    return faults.isEmpty() ? Optional.empty() : Optional.of(String.join("; ", faults));
  }

  private long sum(ToLongFunction<DiskQueue> counter) {
    return queues.stream().mapToLong(counter).sum();
  }

  private void addLoss(List<String> faults, long count, String cause) {
    if (count > 0) {
      faults.add("lost %d %s %s".formatted(count, unit, cause));
    }
  }
}
