// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.queue;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the records of a queue through an outlet, as a {@link SendSchedule} decides. A record
 * leaves the queue after its receiver has confirmed it. One thread at a time may call {@link
 * #sendNext}; any thread may ask for the failure.
 */
public final class QueueSender {
  /** The result of {@link #sendNext} if no record is due. */
  public static final long IDLE = Long.MAX_VALUE;

  private static final Logger log = LoggerFactory.getLogger(QueueSender.class);

  /** A message takes no more records once it has this size, which a thin link carries in time. */
  private static final long BATCH_BYTES = 256 << 10;

  /** The pause after a failure, which doubles from {@code first} to {@code max}. */
  public record Retries(Duration first, Duration max) {}

  /** Takes the records that the receiver refuses although it accepts others. */
  public interface Refusals {
    /** Keeps or counts a record, which then leaves the queue. It stays if this throws. */
    void take(byte[] record, String reason) throws IOException;
  }

  private record Failure(long sinceNanos, String reason, boolean refused) {}

  private final String name;
  private final DiskQueue queue;
  private final Outlet outlet;
  private final Refusals refusals;
  private final LongSupplier nanos;
  private final SendSchedule schedule;
  private final LongAdder sent = new LongAdder();
  private volatile @Nullable Failure failure;

  /**
   * Creates a sender.
   *
   * @param name names the receiver in the log
   */
  public QueueSender(
      String name,
      DiskQueue queue,
      Outlet outlet,
      Refusals refusals,
      Retries retries,
      LongSupplier nanos) {
    this.name = name;
    this.queue = queue;
    this.outlet = outlet;
    this.refusals = refusals;
    this.nanos = nanos;
    schedule = new SendSchedule(retries.first(), retries.max());
  }

  /**
   * Sends at most one message. Blocks.
   *
   * @return the nanoseconds until the next call can do more, or {@link #IDLE}
   */
  public long sendNext() throws InterruptedException {
    if (queue.size() == 0) {
      failure = null;
      return IDLE;
    }
    if (schedule.waitNanos(nanos.getAsLong()) == 0) {
      try {
        OptionalLong probeAfter = schedule.probeAfter();
        if (probeAfter.isPresent()) {
          sendProbe(probeAfter.getAsLong());
        } else if (!sendOldest()) {
          return IDLE;
        }
      } catch (IOException | RuntimeException e) {
        outlet.close();
        schedule.onFailure(nanos.getAsLong());
        fail(Objects.requireNonNullElse(e.getMessage(), e.toString()), false);
      }
    }
    return schedule.waitNanos(nanos.getAsLong());
  }

  /** Sends messages until none is due. Blocks. */
  public void sendDue() throws InterruptedException {
    long waitNanos = 0;
    while (waitNanos == 0) {
      waitNanos = sendNext();
    }
  }

  /** Returns false if no record is due. */
  private boolean sendOldest() throws IOException, InterruptedException {
    List<DiskQueue.Entry> oldest = queue.peek(outlet.batchSize(), BATCH_BYTES);
    if (oldest.isEmpty()) {
      return false;
    }
    long first = oldest.get(0).sequence();
    if (schedule.isDelivered(first)) {
      queue.acknowledge(first);
      return true;
    }
    List<byte[]> records =
        oldest.stream()
            .limit(schedule.isSentAlone(first) ? 1 : oldest.size())
            .map(DiskQueue.Entry::content)
            .toList();
    int due = outlet.countDue(records);
    if (due == 0) {
      return false;
    }
    long last = oldest.get(due - 1).sequence();
    Receipt receipt = deliver(records.subList(0, due));
    SendSchedule.Verdict verdict = schedule.onReceipt(first, last, receipt, nanos.getAsLong());
    if (verdict == SendSchedule.Verdict.KEEP) {
      fail(receipt.reason(), receipt.outcome() == Receipt.Outcome.REFUSED);
      return true;
    }
    if (verdict == SendSchedule.Verdict.GIVE_UP) {
      refusals.take(records.get(0), receipt.reason());
    }
    queue.acknowledge(last);
    if (failure != null) {
      log.info("{} works again", name);
      failure = null;
    }
    return true;
  }

  private void sendProbe(long after) throws IOException, InterruptedException {
    DiskQueue.Entry probe = queue.peekAfter(after).orElse(null);
    if (probe == null || outlet.countDue(List.of(probe.content())) == 0) {
      schedule.onNoProbe(nanos.getAsLong());
    } else {
      Receipt receipt = deliver(List.of(probe.content()));
      schedule.onProbeReceipt(probe.sequence(), receipt, nanos.getAsLong());
    }
  }

  private Receipt deliver(List<byte[]> records) throws IOException, InterruptedException {
    Receipt receipt = outlet.deliver(records);
    sent.add(receipt.isAccepted() ? records.size() : 0);
    return receipt;
  }

  /** The records of the messages that the receiver accepted. */
  public long sent() {
    return sent.sum();
  }

  private void fail(String reason, boolean refused) {
    Failure before = failure;
    if (before == null) {
      log.warn("{} does not take what is sent, which waits in its queue: {}", name, reason);
    }
    failure =
        new Failure(before == null ? nanos.getAsLong() : before.sinceNanos(), reason, refused);
  }

  /** True if the oldest record waits because the receiver answered it with a refusal. */
  public boolean isRefused() {
    Failure now = failure;
    return now != null && now.refused();
  }

  /** The rest of a pause that the receiver asked for. Call it on the thread that sends. */
  public long requestedWaitNanos() {
    return schedule.requestedWaitNanos(nanos.getAsLong());
  }

  /** The reason why the oldest record does not leave, once it has waited this long. */
  public Optional<String> failure(Duration lasting) {
    return Optional.ofNullable(failure)
        .filter(now -> Math.abs(nanos.getAsLong() - now.sinceNanos()) >= lasting.toNanos())
        .map(Failure::reason);
  }
}
