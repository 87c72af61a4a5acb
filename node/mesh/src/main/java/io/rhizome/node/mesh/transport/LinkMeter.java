// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.rhizome.node.mesh.link.LinkSampler;
import io.rhizome.node.mesh.link.LinkTraffic;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * Counts the encrypted bytes of a connection between two sites. Other connections have no meter.
 */
final class LinkMeter extends ChannelDuplexHandler {
  /** The size of an HTTP/2 ping under TLS. Every message is larger. */
  private static final int PING_BYTES = 39;

  /**
   * The markers of a transfer and their acknowledgements look like pings, but are no background
   * traffic. A transfer has less than one of them for this many bytes.
   */
  private static final int BYTES_PER_MARKER = 2_048;

  /** Bounds the real pings that go uncounted after a transfer. */
  private static final int MAX_TRANSFER_BYTES = 8 * BYTES_PER_MARKER;

  /** A smaller read or write is no part of a transfer. */
  private static final int PACKET_BYTES = 1_000;

  private final LinkTraffic.Counters link;
  private boolean answered;

  /** The bytes of transfers that no marker has been set against. */
  private int transferBytes;

  private LinkMeter(LinkTraffic.Counters link) {
    this.link = link;
  }

  /** Meters and measures a connection from now on, and returns it. */
  static Channel install(Channel connection, LinkTraffic.Counters link, LongSupplier nanoClock) {
    connection
        .pipeline()
        .addFirst(new LinkMeter(link), new LinkSampler(link.estimate(), nanoClock));
    return connection;
  }

  /** Meters a connection whose pace another link may set, without measuring it. */
  static void count(Channel connection, LinkTraffic.Counters link) {
    connection.pipeline().addFirst(new LinkMeter(link));
  }

  /** Counts the calls of a gRPC channel, and returns a factory that meters its sockets. */
  static ChannelFactory<Channel> install(
      NettyChannelBuilder builder,
      ChannelFactory<? extends Channel> sockets,
      LinkTraffic.Counters link,
      LongSupplier nanoClock) {
    builder.intercept(
        new ForwardCounter(link.requests()), new BackgroundCalls.Outbound(link.background()));
    return () -> install(sockets.newChannel(), link, nanoClock);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof ByteBuf bytes) {
      if (!answered) {
        answered = true;
        link.background().onConnection();
      }
      link.receivedBytes().add(bytes.readableBytes());
      countIfPing(bytes);
    }
    context.fireChannelRead(message);
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (message instanceof ByteBuf bytes) {
      link.sentBytes().add(bytes.readableBytes());
      countIfPing(bytes);
    }
    var _ = context.write(message, promise);
  }

  private void countIfPing(ByteBuf bytes) {
    int size = bytes.readableBytes();
    if (size >= PACKET_BYTES) {
      transferBytes = Math.min(MAX_TRANSFER_BYTES, transferBytes + size);
    } else if (size > 0 && size <= PING_BYTES) {
      if (transferBytes >= BYTES_PER_MARKER) {
        transferBytes -= BYTES_PER_MARKER;
      } else {
        link.background().onPing(size);
      }
    }
  }

  private record ForwardCounter(LongAdder requests) implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, io.grpc.Channel next) {
      if (options.getOption(MeshChannels.FORWARDS_REQUEST)) {
        requests.increment();
      }
      return next.newCall(method, options);
    }
  }
}
