// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.engine;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpServerKeepAliveHandler;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A loopback server that imitates language model engines, including their APIs, batching, prefix
 * cache and failures. The generated text is {@code "0 1 2 ..."}. An inference request for a route
 * that the mock does not implement gets its own body back.
 *
 * <p>Its answers follow those recorded from Ollama 0.24.0 and llama.cpp build 9222, and the source
 * of vLLM 0.35.0.
 *
 * <p>{@code GET /mock} returns the {@link Counters}. {@code POST /mock?fault=hang} sets a {@link
 * Fault}, {@code POST /mock?models=a,b} replaces the models, and {@code POST /mock?disconnect}
 * closes all connections. Tests in the same JVM call the methods instead.
 *
 * <p>Thread-safe.
 */
public final class MockEngine implements AutoCloseable {
  /** A failure mode of the engine. */
  public enum Fault {
    /** The engine works. */
    NONE,
    /** Connections are accepted, and nothing is answered. */
    HANG,
    /** The engine generates no tokens but otherwise works, as if it were loading a model. */
    STALL,
    /** Like {@link #STALL}, and vLLM's {@code /health_generate} says that the engine sleeps. */
    SLEEP,
    /** Every request for a model gets 503 with {@code Retry-After}, as does {@code /health}. */
    REFUSE,
    /** Every request for a model gets 500. */
    FAIL
  }

  /**
   * The statistics of an engine.
   *
   * @param running the sequences in the batch
   * @param waiting the requests that wait for a slot in the batch
   * @param completed the responses that were sent completely
   * @param cancelled the requests whose connection closed before completion
   * @param tokens the tokens generated so far
   * @param cancelledNanos the {@link System#nanoTime} of the last cancellation
   */
  public record Counters(
      int running, int waiting, long completed, long cancelled, long tokens, long cancelledNanos) {}

  /**
   * A request as it arrived.
   *
   * @param uri the path and query
   * @param headers the header values by lower-case name
   */
  @SuppressWarnings("ArrayRecordComponent") // Never compared as a whole.
  public record Received(String method, String uri, Map<String, String> headers, byte[] body) {}

  private static final int MAX_BODY_BYTES = 256 << 20;

  private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);

  /** Confined to the event loop's single thread. */
  private final EngineCore core;

  private final Channel server;

  private MockEngine(EngineProfile profile) throws InterruptedException {
    core = new EngineCore(profile, loop.next());
    server =
        new ServerBootstrap()
            .group(loop)
            .channel(NioServerSocketChannel.class)
            .option(ChannelOption.SO_REUSEADDR, true)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childHandler(new Pipeline())
            .bind(InetAddress.getLoopbackAddress(), profile.port())
            .sync()
            .channel();
  }

  /** Starts an engine. See {@link EngineProfile#of} for the settings. */
  public static MockEngine start(String... settings) throws InterruptedException {
    return new MockEngine(EngineProfile.of(settings));
  }

  /** Starts an engine like {@link #start}, prints {@code ready: URL} and runs until killed. */
  public static void main(String[] settings) throws InterruptedException {
    MockEngine engine = start(settings);
    System.out.println("ready: " + engine.url());
    engine.server.closeFuture().sync();
  }

  /** The engine's address, such as {@code http://127.0.0.1:11434}. */
  public String url() {
    return "http://127.0.0.1:" + port();
  }

  /** Returns the engine's loopback port. */
  public int port() {
    return ((InetSocketAddress) server.localAddress()).getPort();
  }

  /** Sets the failure mode. {@link Fault#NONE} restores normal operation. */
  public void fail(Fault fault) {
    run(() -> core.fail(fault));
  }

  /** Replaces the models. */
  public void serve(String... models) {
    run(() -> core.serve(List.of(models)));
  }

  /** Closes all connections, as a crash would, but keeps accepting new ones. */
  public void disconnect() {
    connections.close().awaitUninterruptibly();
  }

  /** Closes all connections, and fails every later request until {@link #fail} repairs it. */
  public void crash() {
    run(() -> {
      var _ = connections.close();
      core.fail(Fault.FAIL);
    });
  }

  /** Returns the current statistics. */
  public Counters counters() {
    return call(core::counters);
  }

  /** Returns the last inference request. Throws {@link IllegalStateException} if there was none. */
  public Received lastRequest() {
    return call(core::lastRequest);
  }

  /** Stops the engine abruptly: its port and all connections close at once. */
  @Override
  public void close() {
    server.close().awaitUninterruptibly();
    disconnect();
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
  }

  private void run(Runnable task) {
    loop.submit(task).syncUninterruptibly();
  }

  private <T> T call(Callable<T> task) {
    return loop.submit(task).syncUninterruptibly().getNow();
  }

  private final class Pipeline extends ChannelInitializer<Channel> {
    @Override
    protected void initChannel(Channel channel) {
      connections.add(channel);
      channel
          .pipeline()
          .addLast(
              new HttpServerCodec(),
              new HttpServerKeepAliveHandler(),
              new HttpObjectAggregator(MAX_BODY_BYTES),
              new Connection());
    }
  }

  /** A client's connection, which has one request at a time. */
  private final class Connection extends SimpleChannelInboundHandler<FullHttpRequest> {
    private @Nullable Generation current;

    @Override
    protected void channelRead0(ChannelHandlerContext context, FullHttpRequest request) {
      QueryStringDecoder uri = new QueryStringDecoder(request.uri());
      if (uri.path().equals("/mock")) {
        control(uri.parameters());
        Replies.send(context.channel(), 200, core.describe());
      } else {
        current = core.answer(context.channel(), uri.path(), request);
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      if (current != null) {
        core.cancel(current);
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      var _ = context.close();
    }
  }

  private void control(Map<String, List<String>> changes) {
    if (changes.containsKey("disconnect")) {
      var _ = connections.close();
    }
    for (String fault : changes.getOrDefault("fault", List.of())) {
      core.fail(Fault.valueOf(fault.toUpperCase(Locale.ROOT)));
    }
    for (String models : changes.getOrDefault("models", List.of())) {
      core.serve(List.of(models.split(",", -1)));
    }
  }
}
