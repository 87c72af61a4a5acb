// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.http;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpRequestEncoder;
import io.netty.handler.codec.http.HttpResponseDecoder;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.NetUtil;
import io.rhizome.node.base.outbound.HostResolver;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.engines.http.EngineConnection.Receiver;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Opens the connections to engines, and keeps the idle ones. Each event loop has its own, so a
 * request takes no lock and changes no thread. Thread-safe; does not block.
 */
final class EngineConnections implements AutoCloseable {
  private static final int CONNECT_TIMEOUT_MILLIS = 5_000;

  private final EventLoops loops;
  private final Executor blocking;
  private final HostResolver resolver;
  private final ChannelGroup open;

  private final Map<EventLoop, IdleConnections> idle = new ConcurrentHashMap<>();

  private volatile @Nullable SslContext tls;

  /**
   * Creates a pool without connections.
   *
   * @param blocking looks up the hosts' names, and reads the trusted certificates
   */
  EngineConnections(EventLoops loops, Executor blocking) {
    this.loops = loops;
    this.blocking = blocking;
    this.resolver = new HostResolver(blocking);
    this.open = new DefaultChannelGroup(loops.current(), true);
  }

  /** Sends a request on a connection of that loop. */
  void send(EventLoop loop, EngineAddress engine, FullHttpRequest request, Receiver receiver) {
    try {
      if (loop.inEventLoop()) {
        sendOnLoop(loop, engine, request, receiver);
      } else {
        loop.execute(() -> send(loop, engine, request, receiver));
      }
    } catch (RejectedExecutionException e) {
      receiver.onUnsent(e);
    }
  }

  private void sendOnLoop(
      EventLoop loop, EngineAddress engine, FullHttpRequest request, Receiver receiver) {
    IdleConnections ofLoop = idle.computeIfAbsent(loop, first -> new IdleConnections());
    EngineConnection connection = ofLoop.take(engine);
    if (connection != null) {
      Consumer<Receiver> resend =
          again -> {
            request.content().readerIndex(0);
            connect(loop, engine, ofLoop, request, again);
          };
      // The body wraps an array, so it needs no release if it is not sent again.
      connection.send(request.retain(), new ResendingReceiver(receiver, resend, loop.ticker()));
    } else if (!engine.secure() || tls != null) {
      connect(loop, engine, ofLoop, request, receiver);
    } else {
      var _ =
          CompletableFuture.runAsync(this::prepareTls, blocking)
              .whenCompleteAsync(
                  (done, failure) -> {
                    if (failure == null) {
                      connect(loop, engine, ofLoop, request, receiver);
                    } else {
                      receiver.onUnsent(failure);
                    }
                  },
                  loop);
    }
  }

  /** Reads Java's trusted certificates, which only a node with an engine behind TLS needs. */
  private synchronized void prepareTls() {
    try {
      if (tls == null) {
        tls = SslContextBuilder.forClient().endpointIdentificationAlgorithm("HTTPS").build();
      }
    } catch (SSLException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void connect(
      EventLoop loop,
      EngineAddress engine,
      IdleConnections ofLoop,
      FullHttpRequest request,
      Receiver receiver) {
    ChannelFuture connecting =
        new Bootstrap()
            .group(loop)
            .channel(loops.clientChannel())
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
            .resolver(resolver)
            .handler(new HttpRequestEncoder())
            .connect(socketAddress(engine));
    var _ =
        connecting.addListener(done -> {
          if (done.isSuccess()) {
            setUp(connecting.channel(), engine, ofLoop).send(request, receiver);
          } else {
            receiver.onUnsent(done.cause());
          }
        });
  }

  private static InetSocketAddress socketAddress(EngineAddress engine) {
    InetAddress literal = NetUtil.createInetAddressFromIpAddressString(engine.host());
    return literal == null
        ? InetSocketAddress.createUnresolved(engine.host(), engine.port())
        : new InetSocketAddress(literal, engine.port());
  }

  private EngineConnection setUp(Channel channel, EngineAddress engine, IdleConnections ofLoop) {
    EngineConnection connection = new EngineConnection(channel, engine, ofLoop);
    channel.pipeline().addLast(new HttpResponseDecoder(), connection);
    if (engine.secure()) {
      SslHandler handler =
          Objects.requireNonNull(tls).newHandler(channel.alloc(), engine.host(), engine.port());
      handler.setHandshakeTimeoutMillis(CONNECT_TIMEOUT_MILLIS);
      channel.pipeline().addFirst(handler);
    }
    open.add(channel);
    return connection;
  }

  @Override
  public void close() {
    var _ = open.close();
  }
}
