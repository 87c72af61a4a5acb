// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.mqtt;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.rhizome.node.pipelines.mqtt.BrokerMessage.Head;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The client's side of one connection, after it has sent CONNECT. It has no socket and no clock.
 * Not thread-safe, except for its futures.
 */
final class BrokerSession implements PacketReader.Listener {
  static final int PING_SECONDS = 5;

  /** A broker counts as lost if no byte arrives for this long. */
  static final int SILENCE_SECONDS = 10;

  /** Bounds the wait for a broker that answers only pings. */
  static final int ANSWER_SECONDS = 60;

  /** The topic filter of a session that reads, with the takers of its messages. */
  record Reading(String filter, Subscriber subscriber, MessageIds ids, SessionWatch watch) {}

  /** Completes when the session can publish; if it reads, when its subscription works. */
  final CompletableFuture<Object> ready = new CompletableFuture<>();

  /** Fails with the cause of the connection's end. */
  final CompletableFuture<Object> lost = new CompletableFuture<>();

  private final Packets packets;
  private final @Nullable Reading reading;
  private final Consumer<MqttMessage> out;
  private final Executor own;
  private final PacketReader reader;
  private final PublishWindow window;

  /** The filter that was confirmed before this connection began; empty if none is known. */
  private final String earlierFilter;

  private MessageIds.@Nullable Series series;
  private long pingSeconds = PING_SECONDS;
  private long secondsSincePing;
  private long silentSeconds;
  private long unansweredSeconds;
  private volatile boolean timedOut;

  /**
   * Creates a session.
   *
   * @param reading null for a session that publishes
   * @param out writes a packet; does not block or throw
   * @param own runs a task on the session's thread, and then calls {@link #resume}
   */
  BrokerSession(
      Packets packets, @Nullable Reading reading, Consumer<MqttMessage> out, Executor own) {
    this.packets = packets;
    this.reading = reading;
    this.out = out;
    this.own = own;
    earlierFilter = reading == null ? "" : reading.watch().confirmedFilter();
    reader = new PacketReader(packets.version5(), this);
    window = new PublishWindow(packets, out);
  }

  void onBytes(ByteBuf bytes) {
    silentSeconds = 0;
    read(bytes);
  }

  /** Asks the subscriber again, if it had no room. */
  void resume() {
    read(Unpooled.EMPTY_BUFFER);
  }

  private void read(ByteBuf bytes) {
    try {
      if (!lost.isDone()) {
        reader.read(bytes);
      }
    } catch (IOException e) {
      end(e, false);
    } catch (IndexOutOfBoundsException shortPacket) {
      end(Packets.malformed(), false);
    }
  }

  /** True while the caller must not read from the socket. */
  boolean isWaiting() {
    return reader.isWaiting();
  }

  /** True if the session ended because the broker did not answer. Thread-safe. */
  boolean hasTimedOut() {
    return timedOut;
  }

  /** Lets a second pass. Pings also go out during a long message, so that the broker hears us. */
  void onSecond() {
    silentSeconds = isWaiting() ? 0 : silentSeconds + 1;
    unansweredSeconds = ready.isDone() && window.isEmpty() ? 0 : unansweredSeconds + 1;
    if (silentSeconds > SILENCE_SECONDS + window.transferSeconds()) {
      timedOut = true;
      end(new IOException("nothing came from it for %d s".formatted(silentSeconds - 1)), false);
    } else if (unansweredSeconds > ANSWER_SECONDS + window.transferSeconds()) {
      timedOut = true;
      end(new IOException("it did not answer within %d s".formatted(unansweredSeconds - 1)), false);
    } else if (++secondsSincePing >= pingSeconds) {
      secondsSincePing = 0;
      out.accept(MqttMessage.PINGREQ);
      if (series != null) {
        series.onPingSent();
      }
    }
  }

  void publish(PublishWindow.Outgoing message) {
    if (lost.isDone()) {
      var _ = lost.exceptionally(message.done()::completeExceptionally);
    } else {
      window.add(message);
    }
  }

  @Override
  public void onPacket(int type, ByteBuf body) throws IOException {
    switch (type) {
      case Packets.CONNACK -> onConnected(body);
      case Packets.SUBACK -> onSubscribed(body);
      case Packets.UNSUBACK -> {
        // If the broker has refused, the pipeline ignores the messages of the earlier filter.
      }
      case Packets.PUBACK -> {
        unansweredSeconds = 0;
        window.onAcknowledged(body.readUnsignedShort(), readReason(body));
      }
      case Packets.PINGRESP -> {
        if (series != null) {
          series.onPingAnswered();
        }
      }
      case Packets.DISCONNECT ->
          end(new IOException("it disconnected: " + Packets.explain(readReason(body))), true);
      default -> throw Packets.malformed();
    }
  }

  /** A packet that ends before its reason code means success. */
  private static int readReason(ByteBuf body) {
    return body.isReadable() ? body.readUnsignedByte() : 0;
  }

  private void onConnected(ByteBuf body) throws IOException {
    boolean resumed = (body.readByte() & 1) != 0;
    int code = body.readUnsignedByte();
    if (code != 0) {
      throw new IOException("it refused the connection: " + Packets.explain(code));
    }
    Map<Integer, Long> properties = packets.readProperties(body);
    window.setLimits(properties);
    long keepAliveSeconds = properties.getOrDefault(Packets.SERVER_KEEP_ALIVE, 0L);
    if (keepAliveSeconds > 0) {
      pingSeconds = Math.min(PING_SECONDS, keepAliveSeconds);
    }
    if (reading == null) {
      ready.complete(code);
    } else {
      series = reading.ids().open(resumed);
      reading
          .watch()
          .onConnected(properties.getOrDefault(Packets.SESSION_EXPIRY, Packets.NEVER_EXPIRES));
      if (!resumed && !earlierFilter.isEmpty()) {
        reading.watch().onLost();
      }
      if (resumed && !earlierFilter.isEmpty() && !earlierFilter.equals(reading.filter())) {
        out.accept(Packets.unsubscribe(earlierFilter));
      }
      out.accept(Packets.subscribe(reading.filter()));
    }
  }

  private void onSubscribed(ByteBuf body) throws IOException {
    packets.readProperties(body.skipBytes(Short.BYTES));
    int code = body.readUnsignedByte();
    if (code >= Packets.FIRST_FAILURE) {
      throw new IOException("it refused the subscription: " + Packets.explain(code));
    }
    if (reading != null) {
      reading.watch().onSubscribed(reading.filter(), code);
    }
    ready.complete(code);
  }

  @Override
  public Subscriber.Intake admit(Head head) throws IOException {
    if (reading == null || series == null) {
      throw new IOException("it sent a message without a subscription");
    }
    // The backlog of a resumed session comes before the SUBACK, and may not fit into memory.
    ready.complete(head);
    return reading.subscriber().admit(head);
  }

  @Override
  public void onPublish(Head head, ByteString payload) {
    if (reading != null && series != null) {
      MessageIds.Delivery delivery = series.identify(head.number(), head.duplicate());
      Runnable acknowledge = () -> own.execute(() -> acknowledge(head, delivery));
      reading
          .subscriber()
          .onMessage(new BrokerMessage(head, payload, delivery.serial(), acknowledge));
    }
  }

  private void acknowledge(Head head, MessageIds.Delivery delivery) {
    if (!lost.isDone() && !head.isAtMostOnce() && series != null) {
      series.onAcknowledged(delivery);
      out.accept(Packets.acknowledge(head.number()));
    }
  }

  /**
   * Ends the session. Only the first call counts.
   *
   * @param byBroker true if the broker closed the connection, so that all it sent has arrived
   */
  void end(Throwable cause, boolean byBroker) {
    if (lost.isDone()) {
      return;
    }
    if (series != null) {
      series.end(byBroker);
    }
    lost.completeExceptionally(cause);
    ready.completeExceptionally(cause);
    window.fail(cause);
  }
}
