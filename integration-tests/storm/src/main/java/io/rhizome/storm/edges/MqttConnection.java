// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.edges;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The {@link Broker}'s end of one connection, in MQTT 5 or 3.1.1. */
final class MqttConnection extends ByteToMessageDecoder {
  private static final int CONNECT = 0x10;
  private static final int CONNACK = 0x20;
  private static final int PUBLISH_AT_QOS_1 = 0x32;
  private static final int DUP = 0x08;
  private static final int PUBACK = 0x40;
  private static final int SUBSCRIBE = 0x82;
  private static final int SUBACK = 0x90;
  private static final int PINGREQ = 0xC0;
  private static final int PINGRESP = 0xD0;
  private static final int DISCONNECT = 0xE0;

  /** Topic Alias Maximum is 10, and Receive Maximum is 20. */
  private static final byte[] CONNACK_PROPERTIES = {0x22, 0, 10, 0x21, 0, 20};

  private final Broker broker;
  private final Channel channel;
  private final Broker.Client observer;
  private boolean version5;
  private Broker.@Nullable Session session;

  MqttConnection(Broker broker, Channel channel, Broker.Client observer) {
    this.broker = broker;
    this.channel = channel;
    this.observer = observer;
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> unused) {
    int header = in.markReaderIndex().readUnsignedByte();
    int length = readLength(in);
    if (length < 0 || !in.isReadable(length)) {
      in.resetReaderIndex();
      return;
    }
    observer.onHeard();
    ByteBuf body = in.readSlice(length);
    switch (header) {
      case CONNECT -> onConnect(body);
      case SUBSCRIBE -> onSubscribe(body);
      case PUBLISH_AT_QOS_1 -> onPublish(body);
      case PUBACK -> Objects.requireNonNull(session).acknowledge(body.readUnsignedShort());
      case PINGREQ -> send(PINGRESP, Unpooled.EMPTY_BUFFER);
      case DISCONNECT -> close();
      default -> throw new IllegalStateException("the broker does not know packet " + header);
    }
  }

  private void onConnect(ByteBuf body) {
    readText(body);
    version5 = body.readByte() == 5;
    // The flags and the keep-alive time follow. Only persistent sessions subscribe.
    skipProperties(body.skipBytes(Byte.BYTES + Short.BYTES));
    Broker.Session opened = broker.open(readText(body));
    session = opened;
    ByteBuf answer = Unpooled.buffer().writeBoolean(opened.hasSubscribed()).writeByte(0);
    send(CONNACK, writeProperties(answer, CONNACK_PROPERTIES));
    opened.attach(this);
  }

  private void onSubscribe(ByteBuf body) {
    ByteBuf answer = Unpooled.buffer().writeShort(body.readUnsignedShort());
    Objects.requireNonNull(session).subscribe(readText(skipProperties(body)));
    send(SUBACK, writeProperties(answer).writeByte(1));
  }

  private void onPublish(ByteBuf body) {
    String topic = readText(body);
    int number = body.readUnsignedShort();
    broker.accept(new Broker.Message(topic, skipProperties(body).toString(UTF_8)));
    send(PUBACK, Unpooled.copyShort(number));
  }

  void deliver(Broker.Message message, int number, boolean duplicate) {
    ByteBuf body = Unpooled.buffer().writeShort(ByteBufUtil.utf8Bytes(message.topic()));
    body.writeCharSequence(message.topic(), UTF_8);
    writeProperties(body.writeShort(number)).writeCharSequence(message.payload(), UTF_8);
    send(PUBLISH_AT_QOS_1 | (duplicate ? DUP : 0), body);
    observer.onSent(message);
  }

  boolean isOpen() {
    return channel.isActive();
  }

  void close() {
    var _ = channel.close();
  }

  /** Netty logs any other failure, with its stack trace. */
  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (!(cause instanceof IOException)) {
      context.fireExceptionCaught(cause);
    }
    close();
  }

  private void send(int header, ByteBuf body) {
    ByteBuf packet = Unpooled.buffer().writeByte(header);
    int left = body.readableBytes();
    for (; left > 0x7F; left >>>= 7) {
      packet.writeByte((left & 0x7F) | 0x80);
    }
    var _ = channel.writeAndFlush(packet.writeByte(left).writeBytes(body));
  }

  private ByteBuf writeProperties(ByteBuf out, byte... properties) {
    return version5 ? out.writeByte(properties.length).writeBytes(properties) : out;
  }

  private ByteBuf skipProperties(ByteBuf in) {
    return version5 ? in.skipBytes(readLength(in)) : in;
  }

  private static String readText(ByteBuf in) {
    return in.readCharSequence(in.readUnsignedShort(), UTF_8).toString();
  }

  /** Reads a Variable Byte Integer. Returns -1 if the buffer ends before it does. */
  private static int readLength(ByteBuf in) {
    int length = 0;
    for (int shift = 0; in.isReadable(); shift += 7) {
      int next = in.readUnsignedByte();
      length |= (next & 0x7F) << shift;
      if (next < 0x80) {
        return length;
      }
    }
    return -1;
  }
}
