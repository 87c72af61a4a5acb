// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.mqtt;

import io.netty.handler.codec.mqtt.MqttMessage;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Sends messages in order, within the limits that the broker announced. Not thread-safe. */
final class PublishWindow {
  /** A further message waits while this many bytes are unacknowledged. */
  private static final int MAX_BYTES_IN_FLIGHT = 1 << 20;

  /** The slowest link that still counts as alive: 32 kbit/s. */
  private static final int MIN_BYTES_PER_SECOND = 4_000;

  /** A message, and the future that its acknowledgement completes. */
  record Outgoing(Publication publication, CompletableFuture<Object> done) {
    int payloadBytes() {
      return publication.payload().length;
    }
  }

  private final Packets packets;
  private final Consumer<MqttMessage> out;
  private final Deque<Outgoing> waiting = new ArrayDeque<>();
  private final Map<Integer, Outgoing> inFlight = new HashMap<>();
  private long maxInFlight = Packets.MAX_NUMBER;
  private long maxPacketBytes = Packets.MAX_PACKET_BYTES;
  private long bytesInFlight;
  private int lastNumber;

  PublishWindow(Packets packets, Consumer<MqttMessage> out) {
    this.packets = packets;
    this.out = out;
  }

  /** Takes the limits from the properties of a CONNACK. */
  void setLimits(Map<Integer, Long> properties) {
    maxInFlight = properties.getOrDefault(Packets.RECEIVE_MAXIMUM, maxInFlight);
    maxPacketBytes =
        Math.min(
            maxPacketBytes, properties.getOrDefault(Packets.MAXIMUM_PACKET_SIZE, maxPacketBytes));
  }

  void add(Outgoing message) {
    waiting.add(message);
    sendWaiting();
  }

  void onAcknowledged(int number, int reasonCode) {
    Outgoing message = inFlight.remove(number);
    if (message == null) {
      return;
    }
    bytesInFlight -= message.payloadBytes();
    if (reasonCode < Packets.FIRST_FAILURE) {
      message.done().complete(number);
    } else {
      String text = "it refused a message: " + Packets.explain(reasonCode);
      message
          .done()
          .completeExceptionally(
              Packets.mayMeanTooLarge(reasonCode)
                  ? new MessageTooLargeException(text)
                  : new IOException(text));
    }
    sendWaiting();
  }

  private void sendWaiting() {
    while (!waiting.isEmpty()
        && inFlight.size() < maxInFlight
        && bytesInFlight < MAX_BYTES_IN_FLIGHT) {
      Outgoing next = waiting.remove();
      lastNumber = lastNumber % Packets.MAX_NUMBER + 1;
      long bytes = packets.publishBytes(next.publication());
      if (bytes > maxPacketBytes) {
        next.done()
            .completeExceptionally(
                new MessageTooLargeException(
                    "the message has %d bytes, and its maximum packet size is %d"
                        .formatted(bytes, maxPacketBytes)));
      } else {
        inFlight.put(lastNumber, next);
        bytesInFlight += next.payloadBytes();
        out.accept(Packets.publish(next.publication(), lastNumber));
      }
    }
  }

  boolean isEmpty() {
    return inFlight.isEmpty() && waiting.isEmpty();
  }

  /**
   * The time that the unacknowledged bytes may take to reach the broker. Buffers on the way hide
   * their progress, and pings wait behind them.
   */
  long transferSeconds() {
    return bytesInFlight / MIN_BYTES_PER_SECOND;
  }

  /** Fails all messages, after the connection has ended. */
  void fail(Throwable cause) {
    waiting.addAll(inFlight.values());
    inFlight.clear();
    waiting.forEach(message -> message.done().completeExceptionally(cause));
    waiting.clear();
  }
}
