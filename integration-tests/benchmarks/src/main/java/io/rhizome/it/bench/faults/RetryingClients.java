// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpResponseDecoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.rhizome.it.Load;
import io.rhizome.it.bench.BenchEventLoops;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Open-loop HTTP/1.1 clients that retry as OpenAI's library does. A request gets up to three
 * attempts, each on an idle connection or a new one. A client does not tell the node its time-out;
 * it closes the connection, and tries again at once. After a rejection it obeys the retry hint.
 * Confined to one event loop, except for {@link #run} and {@link #close}.
 */
final class RetryingClients implements AutoCloseable {
  static final int ATTEMPTS = 3;
  static final Duration TIMEOUT = Duration.ofSeconds(2);

  private static final Duration END_LIMIT = Duration.ofMinutes(1);
  private static final int MAX_RESPONSE_BYTES = 64 << 10;

  private final EventLoopGroup loop = BenchEventLoops.epoll("retrying-clients", 1);
  private final Deque<HttpConnection> idle = new ArrayDeque<>();
  private final int port;
  private final byte[] message;

  /** A request and its attempts. Times count from the start of the run. */
  static final class Call {
    final long sentNanos;
    private final long originNanos;
    private final Runnable ended;
    int attempts;

    /** The attempts whose connection could not be made, or ended without a response. */
    int dropped;

    /** The attempts that got a status other than 200 and 429. */
    int failed;

    /** The time of the answer; {@link Long#MAX_VALUE} if no attempt got one. */
    long answeredNanos = Long.MAX_VALUE;

    private Call(long originNanos, long sentNanos, Runnable ended) {
      this.originNanos = originNanos;
      this.sentNanos = sentNanos;
      this.ended = ended;
    }

    long latencyNanos() {
      return answeredNanos - sentNanos;
    }
  }

  RetryingClients(int port, String path, String json) {
    this.port = port;
    this.message =
        "POST %s HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(path, json.length(), json)
            .getBytes(StandardCharsets.US_ASCII);
  }

  /** Sends a request at each of these times from now, and waits until all have ended. */
  List<Call> run(long[] dueNanos) throws InterruptedException {
    Load load = new Load();
    List<Call> calls = new ArrayList<>();
    long origin = System.nanoTime();
    for (long due : dueNanos) {
      Call call = new Call(origin, due, load.beginAt(origin + due));
      calls.add(call);
      loop.execute(() -> attempt(call));
    }
    load.finish(END_LIMIT);
    return calls;
  }

  private void attempt(Call call) {
    call.attempts++;
    HttpConnection connection = idle.isEmpty() ? new HttpConnection() : idle.pop();
    connection.send(call);
  }

  private void retry(Call call, long pauseMillis) {
    if (call.attempts == ATTEMPTS) {
      call.ended.run();
    } else {
      var _ = loop.schedule(() -> attempt(call), pauseMillis, TimeUnit.MILLISECONDS);
    }
  }

  private final class HttpConnection extends SimpleChannelInboundHandler<FullHttpResponse> {
    private final ChannelFuture connected;
    private @Nullable Call current;
    private @Nullable Future<?> timer;

    HttpConnection() {
      connected =
          new Bootstrap()
              .group(loop)
              .channel(EpollSocketChannel.class)
              .handler(
                  new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                      channel
                          .pipeline()
                          .addLast(
                              new HttpResponseDecoder(),
                              new HttpObjectAggregator(MAX_RESPONSE_BYTES),
                              HttpConnection.this);
                    }
                  })
              .connect(BenchEventLoops.loopback(port));
    }

    void send(Call call) {
      boolean first = timer == null;
      current = call;
      timer = loop.schedule(this::onTimeout, TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      if (first) {
        connected.channel().closeFuture().addListener(closed -> onClosed());
      }
      connected.addListener(done -> {
        var _ = connected.channel().writeAndFlush(Unpooled.wrappedBuffer(message));
      });
    }

    /** Ends the attempt and returns its call; null if there is none. */
    private @Nullable Call endAttempt() {
      Call call = current;
      current = null;
      if (timer != null) {
        timer.cancel(false);
      }
      return call;
    }

    private void onTimeout() {
      Call call = endAttempt();
      if (call != null) {
        call.dropped += connected.isSuccess() ? 0 : 1;
        var _ = connected.channel().close();
        retry(call, 0);
      }
    }

    private void onClosed() {
      idle.remove(this);
      Call call = endAttempt();
      if (call != null) {
        call.dropped++;
        retry(call, 0);
      }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, FullHttpResponse response) {
      Call call = endAttempt();
      if (call == null) {
        return;
      }
      if (HttpUtil.isKeepAlive(response)) {
        idle.push(this);
      } else {
        var _ = context.close();
      }
      if (response.status().equals(HttpResponseStatus.OK)) {
        call.answeredNanos = System.nanoTime() - call.originNanos;
        call.ended.run();
        return;
      }
      call.failed += response.status().equals(HttpResponseStatus.TOO_MANY_REQUESTS) ? 0 : 1;
      int seconds = response.headers().getInt("retry-after", 0);
      retry(call, response.headers().getInt("retry-after-ms", 1_000 * seconds));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      var _ = context.close();
    }
  }

  @Override
  public void close() {
    BenchEventLoops.stop(loop);
  }
}
