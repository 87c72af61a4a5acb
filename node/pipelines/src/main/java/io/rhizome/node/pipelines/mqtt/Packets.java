// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.mqtt;

import com.google.protobuf.CodedOutputStream;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.mqtt.MqttFixedHeader;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttProperties.IntegerProperty;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttPublishVariableHeader;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttSubscriptionOption;
import io.netty.handler.codec.mqtt.MqttSubscriptionOption.RetainedHandlingPolicy;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Builds packets in one version of MQTT for Netty's encoder, and reads the parts of a broker's.
 * Netty's decoder is not used, because it holds a whole message in memory.
 */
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

  /**
   * The broker's patience with this client. Pings go out much more often, but none can pass a large
   * result on a slow link.
   */
  private static final int KEEP_ALIVE_SECONDS = 60;

  /**
   * Builds a CONNECT. It announces no Maximum Packet Size, because a broker discards larger
   * messages without telling anyone.
   *
   * @param persistent true for a session that never expires, false for none
   * @param user empty for an anonymous client
   * @param will the message that the broker publishes if the connection ends without a DISCONNECT
   */
  MqttMessage connect(
      String clientId,
      boolean persistent,
      String user,
      String password,
      @Nullable Publication will) {
    MqttMessageBuilders.ConnectBuilder connect =
        MqttMessageBuilders.connect()
            .protocolVersion(version5 ? MqttVersion.MQTT_5 : MqttVersion.MQTT_3_1_1)
            .clientId(clientId)
            .cleanSession(!persistent)
            .keepAlive(KEEP_ALIVE_SECONDS);
    if (persistent) {
      MqttProperties session = new MqttProperties();
      session.add(new IntegerProperty(SESSION_EXPIRY, (int) NEVER_EXPIRES));
      session.add(new IntegerProperty(RECEIVE_MAXIMUM, Subscriber.MAX_UNACKNOWLEDGED));
      connect.properties(session);
    }
    if (will != null) {
      connect
          .willFlag(true)
          .willQoS(MqttQoS.AT_LEAST_ONCE)
          .willRetain(will.retained())
          .willTopic(will.topic())
          .willMessage(will.payload());
    }
    if (!user.isEmpty()) {
      connect.username(user).password(password.getBytes(StandardCharsets.UTF_8));
    }
    return connect.build();
  }

  /** Subscribes at QoS 1. With MQTT 5, only a new subscription gets the retained messages. */
  static MqttMessage subscribe(String filter) {
    MqttSubscriptionOption option =
        new MqttSubscriptionOption(
            MqttQoS.AT_LEAST_ONCE,
            false,
            false,
            RetainedHandlingPolicy.SEND_AT_SUBSCRIBE_IF_NOT_YET_EXISTS);
    return MqttMessageBuilders.subscribe().messageId(1).addSubscription(filter, option).build();
  }

  static MqttMessage unsubscribe(String filter) {
    return MqttMessageBuilders.unsubscribe().messageId(2).addTopicFilter(filter).build();
  }

  /** Publishes at QoS 1. Netty's builder would copy the payload. */
  static MqttMessage publish(Publication message, int number) {
    return new MqttPublishMessage(
        new MqttFixedHeader(
            MqttMessageType.PUBLISH, false, MqttQoS.AT_LEAST_ONCE, message.retained(), 0),
        new MqttPublishVariableHeader(message.topic(), number),
        Unpooled.wrappedBuffer(message.payload()));
  }

  /** Returns the size of a PUBLISH. Its length is a varint, as in Protocol Buffers. */
  long publishBytes(Publication message) {
    long body =
        2L * Short.BYTES
            + ByteBufUtil.utf8Bytes(message.topic())
            + (version5 ? 1 : 0)
            + message.payload().length;
    return 1 + CodedOutputStream.computeUInt64SizeNoTag(body) + body;
  }

  static MqttMessage acknowledge(int number) {
    return MqttMessageBuilders.pubAck().packetId(number).build();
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
