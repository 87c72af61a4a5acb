// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.http;

import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.util.concurrent.Future;
import io.rhizome.node.engines.probe.EnginePage;
import io.rhizome.node.engines.probe.EngineReport;
import io.rhizome.node.engines.probe.EngineState;
import java.io.ByteArrayOutputStream;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Collects the response to a small request of the node's own. Confined to its event loop. */
final class EnginePageReader implements EngineConnection.Receiver {
  private static final int MAX_PAGE_BYTES = 4 << 20;

  private final CompletableFuture<EnginePage> page = new CompletableFuture<>();
  private final ByteArrayOutputStream body = new ByteArrayOutputStream();
  private final EventLoop loop;
  private final Duration timeout;
  private @Nullable EngineConnection connection;
  private @Nullable Future<?> timer;
  private int status;

  /** Creates a reader whose {@code timeout} begins when the request first has a connection. */
  EnginePageReader(EventLoop loop, Duration timeout) {
    this.loop = loop;
    this.timeout = timeout;
  }

  /** Returns the response, or the reason why there is none. The future never fails. */
  CompletableFuture<EnginePage> page() {
    return page;
  }

  @Override
  public boolean onConnected(EngineConnection given) {
    connection = given;
    if (timer == null) {
      timer = loop.schedule(this::onTimeout, timeout.toNanos(), TimeUnit.NANOSECONDS);
    }
    return !page.isDone();
  }

  private void onTimeout() {
    Objects.requireNonNull(connection).close();
    String why = "it does not answer within " + timeout.toSeconds() + " s";
    complete(new EnginePage(EngineState.SILENT, 0, why));
  }

  @Override
  public void onHead(HttpResponse head) {
    status = head.status().code();
  }

  @Override
  public void onBytes(byte[] bytes) {
    if (body.size() + bytes.length <= MAX_PAGE_BYTES) {
      body.writeBytes(bytes);
    } else {
      Objects.requireNonNull(connection).close();
      onBroken();
    }
  }

  @Override
  public void onEnd() {
    complete(EnginePage.answered(status, body.toString(StandardCharsets.UTF_8)));
  }

  @Override
  public void onUnsent(Throwable cause) {
    complete(new EnginePage(EngineState.UNREACHABLE, 0, reason(cause)));
  }

  private static String reason(Throwable cause) {
    if (cause instanceof UnknownHostException) {
      return "no such host";
    }
    if (cause instanceof ConnectTimeoutException) {
      return "its machine does not answer";
    }
    return cause instanceof ConnectException
        ? EngineReport.PORT_CLOSED.problem()
        : String.valueOf(cause);
  }

  @Override
  public void onBroken() {
    String why = "it does not speak HTTP there; is that the right port?";
    complete(new EnginePage(EngineState.UNSUPPORTED, 0, why));
  }

  private void complete(EnginePage result) {
    if (timer != null) {
      timer.cancel(false);
    }
    page.complete(result);
  }
}
