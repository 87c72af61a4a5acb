// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.link;

import io.grpc.netty.NettyChannelBuilder;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.ssl.SslHandler;
import io.rhizome.gossip.Endpoint;
import io.rhizome.node.base.outbound.Tunnels;
import io.rhizome.node.base.runtime.EventLoops;
import java.io.IOException;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The time-outs of one connection between nodes: to connect, for the TLS handshake, and for a
 * silent peer. Drives {@link Liveness}. It replaces gRPC's keepalive, whose times are fixed, and
 * which does not count the bytes of an incomplete frame as a sign of life. It reports the trouble
 * of an outbound connection to its {@link PathWatch}, and installs the {@link PacedFlowController}.
 *
 * <p>It ticks each second while anybody waits for the peer. Otherwise it sleeps until a ping may be
 * due.
 */
public final class ConnectionTimeouts extends ChannelDuplexHandler {
  /** The failure that closes a silent connection. */
  public static final class SilenceException extends IOException {
    private static final long serialVersionUID = 1;

    SilenceException() {
      super("the peer stopped answering");
    }
  }

  private static final long TICK_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final Duration CONNECT_TIME = Duration.ofSeconds(2);

  private final Supplier<LinkProfile> link;
  private final PathWatch watch;
  private final @Nullable CallTimeouts calls;
  private final Liveness liveness = new Liveness();
  private @Nullable Future<?> timer;

  /** The time up to which ticks are counted, and the number of ticks from then until the timer. */
  private long countedNanos;

  private int ticksUntilTimer;
  private @Nullable ChannelHandlerContext http;
  private boolean tlsSeen;
  private boolean paced;
  private int pauseLimitSeconds;

  private ConnectionTimeouts(
      Supplier<LinkProfile> link, PathWatch watch, @Nullable CallTimeouts calls) {
    this.watch = watch;
    this.link = link;
    this.calls = calls;
  }

  /** Lets a gRPC channel use these sockets, with time-outs for them and for its calls. */
  public static CallTimeouts install(
      NettyChannelBuilder builder,
      ChannelFactory<? extends Channel> sockets,
      EventLoops loops,
      Supplier<LinkProfile> link,
      PathWatch watch) {
    CallTimeouts calls =
        new CallTimeouts(
            link,
            watch,
            (task, nanos) -> loops.current().schedule(task, nanos, TimeUnit.NANOSECONDS),
            loops.runtime()::nanos);
    builder
        .intercept(calls)
        .channelFactory(() -> {
          Channel socket = sockets.newChannel();
          socket.pipeline().addFirst(new ConnectionTimeouts(link, watch, calls));
          return socket;
        });
    return calls;
  }

  /**
   * Returns the builder of a gRPC channel to an address, with the time-outs of a thin link, because
   * nothing is known of its link. {@code PeerCalls.within} applies to its calls.
   *
   * @param roundTrip the round-trip time to allow for as well
   */
  public static NettyChannelBuilder unmeasuredChannel(
      Endpoint address, Tunnels tunnels, EventLoops loops, Duration roundTrip) {
    LinkProfile assumed = new LinkProfile(false, true, roundTrip.toNanos());
    NettyChannelBuilder builder =
        tunnels
            .channelTo(address)
            .channelType(loops.clientChannel())
            .eventLoopGroup(loops.current())
            .disableRetry();
    install(builder, tunnels.sockets(loops), loops, () -> assumed, PathWatch.NONE);
    return builder;
  }

  /** Watches a connection that a server has accepted. */
  public static void install(Channel accepted, Supplier<LinkProfile> link) {
    accepted.pipeline().addFirst(new ConnectionTimeouts(link, PathWatch.NONE, null));
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    if (context.channel().isActive()) {
      startTicks(context);
      paceOnceConnected(context);
    }
  }

  /** gRPC adds its HTTP/2 handler after the TLS handshake, and tells no handler in front of it. */
  private void paceOnceConnected(ChannelHandlerContext context) {
    ChannelHandlerContext added =
        paced ? null : context.pipeline().context(Http2ConnectionHandler.class);
    if (added != null) {
      paced = true;
      var _ = PacedFlowController.of(added);
    }
  }

  @Override
  public void connect(
      ChannelHandlerContext context, SocketAddress to, SocketAddress from, ChannelPromise promise) {
    int millis = (int) link.get().allow(CONNECT_TIME).toMillis();
    context.channel().config().setConnectTimeoutMillis(millis);
    context
        .connect(to, from, promise)
        .addListener(connected -> {
          if (!connected.isSuccess()) {
            watch.onTrouble();
          }
        });
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    if (calls != null) {
      calls.onConnected();
    }
    startTicks(context);
    context.fireChannelActive();
  }

  private void startTicks(ChannelHandlerContext context) {
    if (timer == null) {
      countedNanos = nanos(context);
      setTimer(context, 1);
    }
  }

  private static long nanos(ChannelHandlerContext context) {
    return context.executor().ticker().nanoTime();
  }

  private void setTimer(ChannelHandlerContext context, int ticks) {
    if (timer != null) {
      timer.cancel(false);
    }
    ticksUntilTimer = ticks;
    long delayNanos = countedNanos + ticks * TICK_NANOS - nanos(context);
    timer = context.executor().schedule(() -> tick(context), delayNanos, TimeUnit.NANOSECONDS);
  }

  /** Counts the ticks that have passed in sleep, but leaves the last to the timer. */
  private void countSkippedTicks(ChannelHandlerContext context) {
    if (ticksUntilTimer > 1) {
      int ticks = (int) Math.min(ticksUntilTimer - 1, (nanos(context) - countedNanos) / TICK_NANOS);
      liveness.skipTicks(ticks);
      countedNanos += ticks * TICK_NANOS;
      ticksUntilTimer -= ticks;
    }
  }

  /** Falls asleep or wakes up. A sleep that ends too early does no harm, so it is left alone. */
  private void adjustTimer(ChannelHandlerContext context) {
    int due = liveness.ticksUntilDue(use());
    if (timer != null && (due == 1) != (ticksUntilTimer == 1)) {
      setTimer(context, due);
    }
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    if (timer != null) {
      timer.cancel(false);
      timer = null;
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof ByteBuf bytes) {
      paceOnceConnected(context);
      countSkippedTicks(context);
      liveness.onRead(bytes.readableBytes());
      if (calls != null) {
        calls.onRead(bytes);
      }
    }
    context.fireChannelRead(message);
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    context.fireChannelReadComplete();
    adjustTimer(context);
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (message instanceof ByteBuf bytes) {
      countSkippedTicks(context);
      liveness.onWrite(bytes.readableBytes());
      adjustTimer(context);
      if (calls != null) {
        calls.onWrite(bytes.readableBytes());
        liftHandshakeLimit(context);
      }
    }
    var _ = context.write(message, promise);
  }

  /** Netty starts its limit of ten seconds after the first write. Liveness takes its place. */
  private void liftHandshakeLimit(ChannelHandlerContext context) {
    SslHandler tls = tlsSeen ? null : context.pipeline().get(SslHandler.class);
    if (tls != null) {
      tlsSeen = true;
      tls.setHandshakeTimeoutMillis(0);
    }
  }

  private Liveness.Use use() {
    return http == null ? Liveness.Use.CALL : calls == null ? Liveness.Use.SERVER : calls.use();
  }

  private void tick(ChannelHandlerContext context) {
    if (http == null) {
      http = context.pipeline().context(Http2ConnectionHandler.class);
    }
    liveness.skipTicks(ticksUntilTimer - 1);
    countedNanos = nanos(context);
    setTimer(context, 1);
    LinkProfile profile = link.get();
    int limit = LinuxTcp.pauseLimitSeconds(profile);
    if (limit != pauseLimitSeconds) {
      pauseLimitSeconds = limit;
      LinuxTcp.limitRetransmissionPause(context.channel(), limit);
    }
    // A transfer fills the queue of a thin link, which then drops packets while it works.
    if (calls != null
        && liveness.awaitsBytes()
        && !profile.thin()
        && LinuxTcp.losesPackets(context.channel())) {
      watch.onTrouble();
    }
    switch (liveness.onTick(use(), profile, watch.trust())) {
      case NONE -> {}
      case PING -> ping(http);
      case CLOSE -> {
        watch.onTrouble();
        context.fireExceptionCaught(new SilenceException());
        var _ = context.close();
      }
    }
    adjustTimer(context);
  }

  /** Pings the peer of a socket, unless its handshake still runs. Call it on the socket's loop. */
  public static void ping(Channel socket) {
    ping(socket.pipeline().context(Http2ConnectionHandler.class));
  }

  private static void ping(@Nullable ChannelHandlerContext http) {
    if (http != null) {
      PacedFlowController.of(http).ping();
    }
  }
}
