// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.pipelines.mqtt;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The encoding of packets in one version of MQTT. */
record Packets(boolean version5) {
  static final int CONNACK = 2;
  static final int PUBLISH = 3;
  static final int PUBACK = 4;
  static final int SUBACK = 9;
  static final int UNSUBACK = 11;
  static final int PINGRESP = 13;
  static final int DISCONNECT = 14;

  static final int MAX_NUMBER = 65_535;
  static final int MAX_PACKET_BYTES = (1 << 28) - 1;

  /** Reason codes from this one on are failures. */
  static final int FIRST_FAILURE = 0x80;

  /** The Session Expiry Interval that stands for no limit. */
  static final long NEVER_EXPIRES = 0xFFFF_FFFFL;

  static final int SESSION_EXPIRY = 0x11;
  static final int SERVER_KEEP_ALIVE = 0x13;
  static final int RECEIVE_MAXIMUM = 0x21;
  static final int MAXIMUM_PACKET_SIZE = 0x27;

  private static final int CONNECT = 1;
  private static final int SUBSCRIBE = 8;
  private static final int UNSUBSCRIBE = 10;
  private static final int PINGREQ = 12;
  private static final int WILL_AT_QOS_1 = 0x0C;
  private static final int WILL_RETAINED = 0x20;

  /**
   * The broker's patience with this client. Pings go out much more often, but none can pass a large
   * result on a slow link.
   */
  private static final int KEEP_ALIVE_SECONDS = 60;

  /**
   * Encodes a CONNECT. It announces no Maximum Packet Size, because a broker discards larger
   * messages without telling anyone.
   *
   * @param persistent true for a session that never expires, false for none
   * @param user empty for an anonymous client
   * @param will the message that the broker publishes if the connection ends without a DISCONNECT
   */
  ByteBuf connect(
      String clientId,
      boolean persistent,
      String user,
      String password,
      @Nullable Publication will) {
    int willFlags = will == null ? 0 : WILL_AT_QOS_1 | (will.retained() ? WILL_RETAINED : 0);
    int login = user.isEmpty() ? 0 : 0xC0;
    int cleanStart = persistent ? 0 : 0x02;
    ByteBuf body = writeText(Unpooled.buffer(), "MQTT");
    body.writeByte(version5 ? 5 : 4)
        .writeByte(login | willFlags | cleanStart)
        .writeShort(KEEP_ALIVE_SECONDS);
    if (version5 && persistent) {
      body.writeByte(1 + Integer.BYTES + 1 + Short.BYTES);
      body.writeByte(SESSION_EXPIRY).writeInt((int) NEVER_EXPIRES);
      body.writeByte(RECEIVE_MAXIMUM).writeShort(Subscriber.MAX_UNACKNOWLEDGED);
    } else {
      writeNoProperties(body);
    }
    writeText(body, clientId);
    if (will != null) {
      writeText(writeNoProperties(body), will.topic());
      body.writeShort(will.payload().length).writeBytes(will.payload());
    }
    if (!user.isEmpty()) {
      writeText(writeText(body, user), password);
    }
    return packet(CONNECT, 0, body);
  }

  /** Subscribes at QoS 1. With MQTT 5, only a new subscription gets the retained messages. */
  ByteBuf subscribe(String filter) {
    ByteBuf body = writeNoProperties(Unpooled.buffer().writeShort(1));
    return packet(SUBSCRIBE, 0x02, writeText(body, filter).writeByte(version5 ? 0x11 : 0x01));
  }

  ByteBuf unsubscribe(String filter) {
    return packet(
        UNSUBSCRIBE, 0x02, writeText(writeNoProperties(Unpooled.buffer().writeShort(2)), filter));
  }

  /** Publishes at QoS 1, without copying the payload. */
  ByteBuf publish(Publication message, int number) {
    ByteBuf head =
        writeNoProperties(writeText(Unpooled.buffer(), message.topic()).writeShort(number));
    return packet(
        PUBLISH,
        message.retained() ? 0x03 : 0x02,
        Unpooled.wrappedBuffer(head, Unpooled.wrappedBuffer(message.payload())));
  }

  static ByteBuf acknowledge(int number) {
    return packet(PUBACK, 0, Unpooled.copyShort(number));
  }

  static ByteBuf ping() {
    return packet(PINGREQ, 0, Unpooled.EMPTY_BUFFER);
  }

  static ByteBuf disconnect() {
    return packet(DISCONNECT, 0, Unpooled.EMPTY_BUFFER);
  }

  private static ByteBuf packet(int type, int flags, ByteBuf body) {
    ByteBuf header = Unpooled.buffer(5).writeByte(type << 4 | flags);
    int left = body.readableBytes();
    for (; left > 0x7F; left >>>= 7) {
      header.writeByte((left & 0x7F) | 0x80);
    }
    return Unpooled.wrappedBuffer(header.writeByte(left), body);
  }

  private ByteBuf writeNoProperties(ByteBuf out) {
    return version5 ? out.writeByte(0) : out;
  }

  private static ByteBuf writeText(ByteBuf out, String text) {
    out.writeShort(ByteBufUtil.utf8Bytes(text)).writeCharSequence(text, StandardCharsets.UTF_8);
    return out;
  }

  /** Reads a Variable Byte Integer. Returns -1 if the buffer ends before it does. */
  static int readLength(ByteBuf in) throws IOException {
    int length = 0;
    for (int shift = 0; shift < 28; shift += 7) {
      if (!in.isReadable()) {
        return -1;
      }
      int next = in.readUnsignedByte();
      length |= (next & 0x7F) << shift;
      if (next < 0x80) {
        return length;
      }
    }
    throw malformed();
  }

  /** Reads the properties of a CONNACK or a SUBACK, and returns those that are numbers. */
  Map<Integer, Long> readProperties(ByteBuf body) throws IOException {
    Map<Integer, Long> numbers = new HashMap<>();
    ByteBuf in = body.readSlice(version5 ? Math.max(0, readLength(body)) : 0);
    while (in.isReadable()) {
      int id = in.readUnsignedByte();
      switch (id) {
        case 0x24, 0x25, 0x28, 0x29, 0x2A -> numbers.put(id, (long) in.readUnsignedByte());
        case SERVER_KEEP_ALIVE, RECEIVE_MAXIMUM, 0x22 ->
            numbers.put(id, (long) in.readUnsignedShort());
        case SESSION_EXPIRY, MAXIMUM_PACKET_SIZE -> numbers.put(id, in.readUnsignedInt());
        // These are texts or bytes, and a user's property is a pair of texts.
        case 0x12, 0x15, 0x16, 0x1A, 0x1C, 0x1F -> in.skipBytes(in.readUnsignedShort());
        case 0x26 -> in.skipBytes(in.readUnsignedShort()).skipBytes(in.readUnsignedShort());
        default -> throw malformed();
      }
    }
    return numbers;
  }

  /** Explains a reason code. Those below {@link #FIRST_FAILURE} are from a CONNACK of 3.1.1. */
  static String explain(int code) {
    String text =
        switch (code) {
          case 0x01, 0x84 -> "unsupported version of MQTT; change `protocol`";
          case 0x02, 0x85 -> "client id not accepted; change `clientId`";
          case 0x03, 0x88, 0x89 -> "unavailable or busy";
          case 0x04, 0x86 -> "bad user name or password";
          case 0x05, 0x87 -> "not authorized";
          case 0x00, 0x8B -> "shutting down";
          case 0x8D -> "no ping arrived in time";
          case 0x8E -> "another client took the session over";
          case 0x8F, 0x90, 0xA2 -> "topic not accepted";
          case 0x95 -> "packet too large";
          case 0x93, 0x96, 0x97, 0x9F -> "a limit or quota is exceeded";
          case 0x9A -> "retained messages not supported";
          case 0x9B -> "QoS 1 not supported";
          default -> "see the broker's log";
        };
    return "%s (reason code 0x%02X)".formatted(text, code);
  }

  /** A PUBACK has no code for a size. Brokers use that of a DISCONNECT, or an unspecific one. */
  static boolean mayMeanTooLarge(int code) {
    return code == 0x95 || code == 0x80 || code == 0x83;
  }

  static IOException malformed() {
    return new IOException("its answer is not valid MQTT; check the port, and mqtt:// or mqtts://");
  }
}
