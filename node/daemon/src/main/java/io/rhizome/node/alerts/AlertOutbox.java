// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.alerts;

import io.rhizome.mesh.v1.AlertNotice;
import io.rhizome.node.alerts.rules.AlertReceiver;
import io.rhizome.node.alerts.rules.AlertTracker;
import io.rhizome.node.alerts.rules.DeliveryLog;
import io.rhizome.node.outbound.HttpAnswer;
import io.rhizome.node.queue.DiskQueue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The notices that wait for one receiver, on disk and oldest first. Notices that a full disk does
 * not take wait in memory. Thread-safe, but only one thread at a time may deliver.
 */
final class AlertOutbox {
  private static final Logger log = LoggerFactory.getLogger(AlertOutbox.class);
  private static final int MAX_IN_MESSAGE = 50;
  private static final int MAX_IN_MEMORY = 1_000;
  private static final long RETRY_MILLIS = 10_000;

  /** The way to a receiver. */
  interface Sender {
    /** Sends one message, and returns the HTTP status. Blocks. */
    int send(AlertReceiver receiver, List<AlertNotice> notices)
        throws IOException, InterruptedException;
  }

  private final DiskQueue queue;
  private final DeliveryLog deliveries;
  private final Sender sender;
  private final Consumer<List<AlertNotice>> askOwners;
  private final Queue<AlertNotice> inMemory = new ArrayBlockingQueue<>(MAX_IN_MEMORY);
  private final LongAdder lost = new LongAdder();
  final LongAdder sent = new LongAdder();
  private volatile @Nullable String failure;
  private long triedMillis;
  private @Nullable AlertReceiver triedReceiver;

  /** The number of next notices that leave alone, because the receiver refused them together. */
  private int sendSingly;

  /**
   * Creates an outbox.
   *
   * @param askOwners adds the other owners' deliveries of these alerts to the log; blocks
   */
  AlertOutbox(
      DiskQueue queue,
      DeliveryLog deliveries,
      Sender sender,
      Consumer<List<AlertNotice>> askOwners) {
    this.queue = queue;
    this.deliveries = deliveries;
    this.sender = sender;
    this.askOwners = askOwners;
  }

  /** Queues notices. Blocks for the disk. */
  void add(List<AlertNotice> notices) {
    try {
      // Notices in memory are delivered after those on disk, so later ones must not overtake them.
      if (inMemory.isEmpty()) {
        queue.append(notices.stream().map(AlertNotice::toByteArray).toList());
        return;
      }
    } catch (IOException e) {
      log.warn("alerts wait in memory: {}", e.getMessage());
    }
    for (AlertNotice notice : notices) {
      if (!inMemory.offer(notice)) {
        lost.increment();
      }
    }
  }

  long waiting() {
    return queue.size() + inMemory.size();
  }

  /** The notices that a bound dropped or the receiver refused. */
  long lost() {
    return queue.dropped() + lost.sum();
  }

  /** The reason why the last message did not arrive. */
  Optional<String> failure() {
    return Optional.ofNullable(failure);
  }

  /** Sends the notices that are due and that no other owner has delivered. Blocks. */
  void deliver(AlertReceiver receiver, long nowMillis) {
    if (!receiver.equals(triedReceiver)) {
      // An operator has changed the receiver, so its last failure says nothing any more.
      triedReceiver = receiver;
      failure = null;
    }
    if (failure != null && Math.abs(nowMillis - triedMillis) < RETRY_MILLIS) {
      return;
    }
    triedMillis = nowMillis;
    try {
      boolean progress = true;
      while (progress) {
        progress =
            queue.size() > 0
                ? deliverFromDisk(receiver, nowMillis)
                : deliverFromMemory(receiver, nowMillis);
      }
    } catch (IOException e) {
      fail(receiver, String.valueOf(e.getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean deliverFromDisk(AlertReceiver receiver, long nowMillis)
      throws IOException, InterruptedException {
    List<DiskQueue.Entry> entries = queue.peek(MAX_IN_MESSAGE, Long.MAX_VALUE);
    List<AlertNotice> oldest = new ArrayList<>();
    for (DiskQueue.Entry entry : entries) {
      oldest.add(AlertNotice.parseFrom(entry.content()));
    }
    int done = deliverFirst(receiver, oldest, nowMillis);
    if (done > 0) {
      queue.acknowledge(entries.get(done - 1).sequence());
    }
    return done > 0;
  }

  private boolean deliverFromMemory(AlertReceiver receiver, long nowMillis)
      throws IOException, InterruptedException {
    int done = deliverFirst(receiver, inMemory.stream().limit(MAX_IN_MESSAGE).toList(), nowMillis);
    for (int i = 0; i < done; i++) {
      inMemory.remove();
    }
    return done > 0;
  }

  /**
   * Delivers the first notices as one message, which names no alert twice. Returns their number.
   */
  private int deliverFirst(AlertReceiver receiver, List<AlertNotice> oldest, long nowMillis)
      throws IOException, InterruptedException {
    Set<Long> ids = new HashSet<>();
    // The absolute value lets a notice leave after the clock was set back.
    List<AlertNotice> due =
        oldest.stream()
            .limit(sendSingly > 0 ? 1 : MAX_IN_MESSAGE)
            .takeWhile(
                notice ->
                    Math.abs(nowMillis - notice.getTimeMillis()) >= notice.getDelayMillis()
                        && ids.add(AlertTracker.idOf(notice.getAlert())))
            .toList();
    if (due.isEmpty()) {
      return 0;
    }
    askOwners.accept(due);
    List<AlertNotice> news =
        due.stream().filter(notice -> !deliveries.covers(receiver, notice)).toList();
    int status = news.isEmpty() ? 200 : sender.send(receiver, news);
    if (HttpAnswer.of(status).refusesBody()) {
      if (news.size() > 1) {
        sendSingly = due.size();
        return deliverFirst(receiver, due, nowMillis);
      }
      lost.add(news.size());
      fail(receiver, "HTTP status " + status);
    } else if (status / 100 == 2) {
      news.forEach(notice -> deliveries.record(receiver, notice));
      sent.add(news.size());
      failure = null;
    } else {
      throw new IOException("HTTP status " + status);
    }
    sendSingly = Math.max(0, sendSingly - due.size());
    return due.size();
  }

  private void fail(AlertReceiver receiver, String reason) {
    if (!reason.equals(failure)) {
      log.warn("receiver {} does not take alerts: {}", receiver.name(), reason);
    }
    failure = reason;
  }
}
