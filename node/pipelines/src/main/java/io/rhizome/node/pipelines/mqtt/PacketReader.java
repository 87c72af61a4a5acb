// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.mqtt;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.rhizome.node.pipelines.mqtt.BrokerMessage.Head;
import io.rhizome.node.pipelines.mqtt.Subscriber.Intake;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Cuts a broker's bytes into packets. It keeps a payload only if the listener admits it, and never
 * keeps a message's properties, which can be as large. Not thread-safe.
 */
final class PacketReader {
  /** Bounds the packets other than PUBLISH. The longest text of MQTT fits twice. */
  private static final int MAX_CONTROL_BYTES = 128 << 10;

  private static final byte[] NOTHING = {};

  /** Receives the packets in order. */
  interface Listener {
    /** Takes a packet other than PUBLISH. The body is valid only during the call. */
    void onPacket(int type, ByteBuf body) throws IOException;

    Intake admit(Head head) throws IOException;

    void onPublish(Head head, ByteString payload);
  }

  private final boolean version5;
  private final Listener listener;
  private final ByteBuf unread = Unpooled.buffer();

  /** The message that is arriving; null between packets. */
  private @Nullable Head head;

  private Intake intake = Intake.WAIT;
  private byte[] payload = NOTHING;
  private int propertyBytesLeft;
  private int payloadBytesLeft;

  PacketReader(boolean version5, Listener listener) {
    this.version5 = version5;
    this.listener = listener;
  }

  /** Copies the bytes, and passes on all that is complete. No bytes resume a reader that waits. */
  void read(ByteBuf bytes) throws IOException {
    unread.writeBytes(bytes, bytes.readerIndex(), bytes.readableBytes());
    boolean advanced = true;
    while (advanced) {
      advanced = head == null ? readHeader() : readPayload(head);
    }
    unread.discardSomeReadBytes();
  }

  /** True if the listener has no room for the next message. The caller must then stop reading. */
  boolean isWaiting() {
    return head != null && intake == Intake.WAIT;
  }

  private boolean readHeader() throws IOException {
    ByteBuf in = unread.slice();
    int first = in.isReadable() ? in.readUnsignedByte() : 0;
    int length = Packets.readLength(in);
    if (length < 0) {
      return false;
    }
    if (first >> 4 == Packets.PUBLISH) {
      return readHead(first, length, in);
    }
    if (length > MAX_CONTROL_BYTES) {
      throw Packets.malformed();
    }
    if (!in.isReadable(length)) {
      return false;
    }
    listener.onPacket(first >> 4, in.readSlice(length));
    unread.skipBytes(in.readerIndex());
    return true;
  }

  private boolean readHead(int flags, int length, ByteBuf in) throws IOException {
    int start = in.readerIndex();
    int qos = (flags >> 1) & 3;
    int topicBytes = in.isReadable(Short.BYTES) ? in.readUnsignedShort() : -1;
    if (topicBytes < 0 || !in.isReadable(topicBytes + (qos == 0 ? 0 : Short.BYTES))) {
      return false;
    }
    String topic = in.readCharSequence(topicBytes, StandardCharsets.UTF_8).toString();
    int number = qos == 0 ? 0 : in.readUnsignedShort();
    propertyBytesLeft = version5 ? Packets.readLength(in) : 0;
    if (propertyBytesLeft < 0) {
      return false;
    }
    payloadBytesLeft = length - (in.readerIndex() - start) - propertyBytesLeft;
    // The subscription has QoS 1, and a broker may not exceed that.
    if (payloadBytesLeft < 0 || qos > 1 || (qos == 1 && number == 0)) {
      throw Packets.malformed();
    }
    head = new Head(topic, payloadBytesLeft, number, (flags & 0x08) != 0, (flags & 0x01) != 0);
    intake = Intake.WAIT;
    unread.skipBytes(in.readerIndex());
    return true;
  }

  private boolean readPayload(Head arriving) throws IOException {
    if (intake == Intake.WAIT) {
      intake = listener.admit(arriving);
      if (intake == Intake.WAIT) {
        return false;
      }
      payload = intake == Intake.READ ? new byte[payloadBytesLeft] : NOTHING;
    }
    int skipped = Math.min(propertyBytesLeft, unread.readableBytes());
    unread.skipBytes(skipped);
    propertyBytesLeft -= skipped;
    int count = Math.min(payloadBytesLeft, unread.readableBytes());
    if (intake == Intake.READ) {
      unread.readBytes(payload, payload.length - payloadBytesLeft, count);
    } else {
      unread.skipBytes(count);
    }
    payloadBytesLeft -= count;
    if (propertyBytesLeft + payloadBytesLeft > 0) {
      return false;
    }
    if (intake != Intake.DROP) {
      listener.onPublish(arriving, UnsafeByteOperations.unsafeWrap(payload));
    }
    head = null;
    payload = NOTHING;
    return true;
  }
}
