// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts;

import io.rhizome.mesh.v1.AlertNotice;
import io.rhizome.node.base.outbound.PostResponse;
import io.rhizome.node.base.queue.DiskQueue;
import io.rhizome.node.base.queue.Outlet;
import io.rhizome.node.base.queue.QueueLosses;
import io.rhizome.node.base.queue.QueueSender;
import io.rhizome.node.base.queue.Receipt;
import io.rhizome.node.observability.alerts.rules.AlertReceiver;
import io.rhizome.node.observability.alerts.rules.AlertTracker;
import io.rhizome.node.observability.alerts.rules.DeliveryLog;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The notices that wait for one receiver, oldest first. Thread-safe, but only one thread at a time
 * may deliver.
 */
final class AlertOutbox {
  private static final Logger log = LoggerFactory.getLogger(AlertOutbox.class);
  private static final int MAX_IN_MESSAGE = 50;
  private static final QueueSender.Retries RETRIES =
      new QueueSender.Retries(Duration.ofSeconds(2), Duration.ofSeconds(10));

  /** The way to a receiver. */
  interface Sender {
    /** Sends one message, which for a webhook has one notice. Blocks. */
    PostResponse send(AlertReceiver receiver, List<AlertNotice> notices)
        throws IOException, InterruptedException;
  }

  /** The sending to one version of the Receiver document. */
  private record Delivery(AlertReceiver receiver, QueueSender sender) {}

  private final DiskQueue queue;
  private final QueueLosses losses;
  private final DeliveryLog deliveries;
  private final Sender sender;
  private final Consumer<List<AlertNotice>> askOwners;
  private final Runnable saveLog;
  private final LongSupplier wallMillis;
  final LongAdder sent = new LongAdder();
  private volatile @Nullable Delivery delivery;

  /**
   * Creates an outbox.
   *
   * @param askOwners adds the other owners' deliveries of these alerts to the log; blocks
   * @param saveLog writes the log to disk; blocks
   */
  AlertOutbox(
      DiskQueue queue,
      DeliveryLog deliveries,
      Sender sender,
      Consumer<List<AlertNotice>> askOwners,
      Runnable saveLog,
      LongSupplier wallMillis) {
    this.queue = queue;
    this.deliveries = deliveries;
    this.sender = sender;
    this.askOwners = askOwners;
    this.saveLog = saveLog;
    this.wallMillis = wallMillis;
    losses = new QueueLosses("alerts", queue);
  }

  /** Queues notices. Blocks for the disk. */
  void add(List<AlertNotice> notices) {
    try {
      queue.append(notices.stream().map(AlertNotice::toByteArray).toList());
    } catch (IOException e) {
      log.warn("alerts are lost: {}", e.getMessage());
      losses.onNotQueued(notices.size());
    }
  }

  long waiting() {
    return queue.size();
  }

  /**
   * True if repetitions of open alerts would only pile up. A few refused notices do not count: only
   * later notices show whether the receiver takes others.
   */
  boolean hasBacklog() {
    Delivery now = delivery;
    return waiting() > (now != null && now.sender().isRefused() ? MAX_IN_MESSAGE : 0);
  }

  /** The notices that a bound dropped, a damaged file held, or the receiver refused for good. */
  long lost() {
    return losses.count();
  }

  /** The reason why notices wait, and the recent faults of their queue. */
  Optional<String> failure() {
    return Stream.of(
            Optional.ofNullable(delivery).flatMap(now -> now.sender().failure(Duration.ZERO)),
            losses.describe(nanos()))
        .flatMap(Optional::stream)
        .reduce((first, second) -> first + "; " + second);
  }

  /** Sends the notices that are due and that no other owner has delivered. Blocks. */
  void deliver(AlertReceiver receiver) {
    Delivery now = delivery;
    if (now == null || !now.receiver().equals(receiver)) {
      // An operator has changed the receiver, so its last answers say nothing any more.
      now =
          new Delivery(
              receiver,
              new QueueSender(
                  "receiver " + receiver.name(),
                  queue,
                  new ReceiverOutlet(receiver),
                  (notice, reason) -> losses.onRefused(1, reason),
                  RETRIES,
                  this::nanos));
      delivery = now;
    }
    try {
      now.sender().sendDue();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private long nanos() {
    return TimeUnit.MILLISECONDS.toNanos(wallMillis.getAsLong());
  }

  private final class ReceiverOutlet implements Outlet {
    private final AlertReceiver receiver;

    ReceiverOutlet(AlertReceiver receiver) {
      this.receiver = receiver;
    }

    /** A webhook takes a message for one incident, so each alert has its own. */
    @Override
    public int batchSize() {
      return receiver.alertmanager() ? MAX_IN_MESSAGE : 1;
    }

    /** A message names no alert twice. */
    @Override
    public int countDue(List<byte[]> records) throws IOException {
      long nowMillis = wallMillis.getAsLong();
      Set<Long> ids = new HashSet<>();
      // The absolute value lets a notice leave after the clock was set back.
      return (int)
          parse(records).stream()
              .takeWhile(notice ->
                  Math.abs(nowMillis - notice.getTimeMillis()) >= notice.getDelayMillis()
                      && ids.add(AlertTracker.idOf(notice.getAlert())))
              .count();
    }

    @Override
    public Receipt deliver(List<byte[]> records) throws IOException, InterruptedException {
      List<AlertNotice> due = parse(records);
      askOwners.accept(due);
      List<AlertNotice> news =
          due.stream()
              .filter(notice -> !deliveries.covers(receiver, notice, wallMillis.getAsLong()))
              .toList();
      if (news.isEmpty()) {
        return Receipt.SKIPPED;
      }
      DeliveryLog.Attempt attempt = deliveries.begin(receiver, news);
      if (attempt.addsDebts()) {
        saveLog.run();
      }
      Receipt receipt;
      try {
        receipt = Receipt.of(sender.send(receiver, news));
      } catch (IOException e) {
        attempt.onFailed();
        throw e;
      }
      if (receipt.isAccepted()) {
        attempt.onTaken(wallMillis.getAsLong());
        sent.add(news.size());
      } else {
        attempt.onFailed();
      }
      return receipt;
    }
  }

  private static List<AlertNotice> parse(List<byte[]> records) throws IOException {
    List<AlertNotice> notices = new ArrayList<>();
    for (byte[] record : records) {
      notices.add(AlertNotice.parseFrom(record));
    }
    return notices;
  }
}
