// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.mesh.v1.QueuedMessage;
import io.rhizome.node.base.queue.DiskQueue;
import io.rhizome.node.base.queue.QueueFullException;
import io.rhizome.node.pipelines.mqtt.Subscriber;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds a broker's messages, in order, from their arrival to their result. Thread-safe; blocks.
 *
 * <p>A broker queues few messages for a client, and drops the rest without a sign. But a message
 * that only the broker has survives the loss of this node. So messages stay unacknowledged in
 * memory while the models keep up. If they pile up, all go to the {@link MessageQueues}, and are
 * acknowledged then. Those on disk are therefore always older than those in memory.
 *
 * <p>A message is acknowledged without being on disk or having a result only if it overflows, and
 * is counted then.
 *
 * <p>A message from the disk is late if a newer one has started in this run, or has a result from
 * any run that the {@link MessageOrder} knows of.
 */
final class MessageBuffer {
  private static final Logger log = LoggerFactory.getLogger(MessageBuffer.class);

  /** The models are slow if this many messages wait. Mosquitto sends 20 ahead with MQTT 3.1.1. */
  static final int CROWD = 8;

  /** A crowd must last this long, so that a short burst costs no write. */
  static final long CROWD_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** The models are also slow if a message is this old. Some brokers send one at a time. */
  static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(2);

  /**
   * While the disk takes nothing, the messages beyond this number overflow. At its own limit, the
   * broker would stop sending, and would drop them uncounted.
   */
  static final int MAX_IN_MEMORY = Subscriber.MAX_UNACKNOWLEDGED - 100;

  static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private static final long BATCH_BYTES = 1 << 20;

  /** A message in memory. */
  static final class Arrival {
    private final QueuedMessage message;
    private final long nanos;
    private final boolean atMostOnce;
    private final Runnable release;
    private final Runnable acknowledge;

    /** The message's place in the queue, if it was written while it ran. */
    private long sequence = -1;

    private Place place = Place.FIRST;

    /**
     * Describes a message.
     *
     * @param release frees its memory
     * @param acknowledge tells the broker to forget it
     */
    Arrival(
        QueuedMessage message,
        long nanos,
        boolean atMostOnce,
        Runnable release,
        Runnable acknowledge) {
      this.message = message;
      this.nanos = nanos;
      this.atMostOnce = atMostOnce;
      this.release = release;
      this.acknowledge = acknowledge;
    }
  }

  /** A message's place in the {@link MessageOrder}. */
  private record Place(long term, long position) {
    static final Place FIRST = new Place(0, 0);

    boolean isBefore(Place other) {
      return term == other.term ? position < other.position : term < other.term;
    }
  }

  private final MessageQueues queues;
  private final QueueCursor own;
  private final QueueCursor moved;
  private final InputMemory.Share storedMemory;
  private final Runnable onDropped;
  private final LongSupplier nanos;
  private final LongSupplier wallMillis;

  /** The unacknowledged messages that the steps have, and those that follow them. */
  private final Deque<Arrival> running = new ArrayDeque<>();

  private final Deque<Arrival> waiting = new ArrayDeque<>();

  /** The last time at which no crowd waited. */
  private long uncrowdedNanos;

  private long retryNanos;

  /** The last message of the current connection. */
  private Place lastArrived = Place.FIRST;

  /** The newest message that this run has started, from memory or from either queue. */
  private Place newestStarted = Place.FIRST;

  private String readFault = "";
  private boolean closed;

  /**
   * Creates a buffer.
   *
   * @param storedMemory bounds the running messages that were read from the disk
   */
  MessageBuffer(
      MessageQueues queues,
      InputMemory.Share storedMemory,
      Runnable onDropped,
      LongSupplier nanos,
      LongSupplier wallMillis) {
    this.queues = queues;
    this.storedMemory = storedMemory;
    this.onDropped = onDropped;
    this.nanos = nanos;
    this.wallMillis = wallMillis;
    retryNanos = nanos.getAsLong();
    own = new QueueCursor(queues.own, retryNanos);
    moved = new QueueCursor(queues.moved, retryNanos);
  }

  /**
   * Takes the messages that have arrived, if any, and moves all to the disk if the models are slow.
   *
   * @return true if the next call is due within {@link #CROWD_NANOS}
   */
  synchronized boolean add(List<Arrival> arrivals) {
    long now = nanos.getAsLong();
    if (waiting.size() < CROWD) {
      uncrowdedNanos = now;
    }
    for (Arrival arrival : arrivals) {
      long term = queues.order.termOfArrival(lastArrived.term(), arrival.message.getTimeMillis());
      lastArrived = new Place(term, lastArrived.position() + 1);
      arrival.place = lastArrived;
      waiting.add(arrival);
    }
    Arrival oldest = running.isEmpty() ? waiting.peek() : running.peek();
    if (oldest == null) {
      queues.setObstacle(queues.size() == 0 ? "" : readFault);
      return false;
    }
    boolean slow =
        own.hasUnread()
            || now - uncrowdedNanos >= CROWD_NANOS
            || now - oldest.nanos >= PATIENCE_NANOS;
    if (now - retryNanos < 0) {
      dropNewest(MAX_IN_MEMORY - running.size());
    } else if (slow && !closed) {
      store();
    }
    notifyAll();
    return waiting.size() >= CROWD;
  }

  private void store() {
    while (!running.isEmpty() || !waiting.isEmpty()) {
      List<byte[]> batch = nextBatch();
      try {
        long sequence = queues.addOwn(batch);
        queues.setObstacle(readFault);
        for (int i = 0; i < batch.size(); i++) {
          onStored(sequence + i);
        }
      } catch (IOException e) {
        queues.setObstacle(String.valueOf(e.getMessage()));
        boolean full = e instanceof QueueFullException && own.hasUnread();
        dropNewest(full ? 0 : MAX_IN_MEMORY - running.size());
        retryNanos = nanos.getAsLong() + (full ? 0 : RETRY_NANOS);
        return;
      }
    }
  }

  private List<byte[]> nextBatch() {
    List<byte[]> batch = new ArrayList<>();
    long bytes = 0;
    var all = Stream.concat(running.stream(), waiting.stream()).iterator();
    while (bytes < BATCH_BYTES && all.hasNext()) {
      Arrival next = all.next();
      byte[] record =
          next.message.toBuilder()
              .setTerm(next.place.term())
              .setPosition(next.place.position())
              .build()
              .toByteArray();
      batch.add(record);
      bytes += record.length;
    }
    return batch;
  }

  private void onStored(long sequence) {
    Arrival stored = running.poll();
    if (stored == null) {
      stored = waiting.remove();
      stored.release.run();
    } else {
      stored.sequence = sequence;
      own.onStarted(sequence);
    }
    stored.acknowledge.run();
  }

  private void dropNewest(int kept) {
    Deque<Arrival> overflow = new ArrayDeque<>();
    while (waiting.size() > kept) {
      overflow.addFirst(waiting.removeLast());
    }
    for (Arrival dropped : overflow) {
      queues.losses.onNotQueued(1);
      onDropped.run();
      dropped.release.run();
      dropped.acknowledge.run();
    }
  }

  /** Waits for the next message. */
  synchronized SourceInput take() throws InterruptedException {
    SourceInput input;
    while ((input = poll()) == null) {
      // No event announces moved messages, or the end of the wait for them.
      wait(1_000);
    }
    return input;
  }

  /** Returns the next message, or null if none may start now. */
  synchronized @Nullable SourceInput poll() {
    // The wait ends after the last moved message is in its queue, so it is read first.
    boolean expectsOlder = queues.expectsOlder();
    if (moved.hasUnread()) {
      return startStored(moved);
    }
    if (expectsOlder) {
      return null;
    }
    if (own.hasUnread()) {
      return startStored(own);
    }
    Arrival next = waiting.poll();
    if (next == null) {
      return null;
    }
    running.add(next);
    onStarted(next.place);
    return toInput(next.message, next.nanos, false, () -> finish(next));
  }

  private @Nullable SourceInput startStored(QueueCursor cursor) {
    if (!storedMemory.hasRoom()) {
      return null;
    }
    try {
      Optional<DiskQueue.Entry> entry = cursor.start();
      readFault = "";
      return entry.isEmpty() ? null : toInput(cursor, entry.get());
    } catch (IOException e) {
      onReadFailed(e);
      return null;
    }
  }

  private SourceInput toInput(QueueCursor cursor, DiskQueue.Entry entry) {
    long sequence = entry.sequence();
    int bytes = entry.content().length;
    QueuedMessage message = parse(entry.content());
    storedMemory.holdAnyway(bytes);
    long timeMillis = message.getTimeMillis();
    Place place = new Place(message.getTerm(), message.getPosition());
    boolean late =
        place.isBefore(newestStarted)
            || queues.order.isOvertaken(place.term())
            || queues.wasSetAside(timeMillis);
    queues.order.onStored(place.term());
    onStarted(place);
    long ageMillis = Math.max(0, wallMillis.getAsLong() - timeMillis);
    return toInput(
        message,
        nanos.getAsLong() - TimeUnit.MILLISECONDS.toNanos(ageMillis),
        late,
        () -> {
          storedMemory.release(bytes);
          queues.order.onFinished(place.term());
          finish(cursor, sequence);
        });
  }

  private void onStarted(Place place) {
    if (newestStarted.isBefore(place)) {
      newestStarted = place;
    }
  }

  /** A record that is no message gets an error, so that it does not block the queue. */
  private static QueuedMessage parse(byte[] record) {
    try {
      return QueuedMessage.parseFrom(record);
    } catch (IOException e) {
      return QueuedMessage.newBuilder()
          .setOversize("a queued message cannot be read: " + e.getMessage())
          .build();
    }
  }

  private static SourceInput toInput(
      QueuedMessage message, long arrivedNanos, boolean late, Runnable finish) {
    ObjectNode marks = JsonNodeFactory.instance.objectNode();
    if (message.getRetained()) {
      marks.put(SourceInput.RETAINED, true);
    }
    return new SourceInput(
        message.getId(),
        message.getTopic(),
        message.getPayload(),
        message.getTimeMillis(),
        arrivedNanos,
        finish,
        message.getOversize(),
        null,
        late ? marks.put(SourceInput.LATE, true) : marks);
  }

  private synchronized void finish(Arrival arrival) {
    arrival.release.run();
    queues.order.onFinished(arrival.place.term());
    if (running.remove(arrival)) {
      arrival.acknowledge.run();
    } else if (arrival.sequence >= 0) {
      finish(own, arrival.sequence);
    }
  }

  private synchronized void finish(QueueCursor cursor, long sequence) {
    try {
      cursor.onFinished(sequence, nanos.getAsLong());
    } catch (IOException e) {
      onReadFailed(e);
    }
    notifyAll();
  }

  private void onReadFailed(IOException failure) {
    readFault = "its queue cannot be read: " + failure;
    queues.setObstacle(readFault);
  }

  /** Ends the term, and forgets the waiting messages that the broker will send again. */
  synchronized void onDisconnected() {
    lastArrived = Place.FIRST;
    waiting.stream().filter(one -> !one.atMostOnce).forEach(one -> one.release.run());
    waiting.removeIf(one -> !one.atMostOnce);
  }

  /** Keeps the messages that no broker sends again, and removes those that have a result. */
  synchronized void close() {
    onDisconnected();
    if (!waiting.isEmpty()) {
      store();
      dropNewest(0);
    }
    closed = true;
    queues.setObstacle("");
    try {
      moved.removeFinished();
      own.removeFinished();
    } catch (IOException e) {
      log.debug("the next run repeats some messages", e);
    }
  }
}
