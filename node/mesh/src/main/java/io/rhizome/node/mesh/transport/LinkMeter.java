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

  private final LinkTraffic.Counters link;
  private boolean answered;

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
    var unused = context.write(message, promise);
  }

  private void countIfPing(ByteBuf bytes) {
    if (bytes.isReadable() && bytes.readableBytes() <= PING_BYTES) {
      link.background().onPing(bytes.readableBytes());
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
