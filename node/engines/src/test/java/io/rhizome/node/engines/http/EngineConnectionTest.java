// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.http;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

final class EngineConnectionTest {
  @Test
  void logsAnExceptionAtTheEndOfAResponse() {
    EmbeddedChannel channel = new EmbeddedChannel();
    EngineConnection connection =
        new EngineConnection(
            channel, EngineAddress.parse("http://127.0.0.1:1"), new IdleConnections());
    channel.pipeline().addLast(connection);
    connection.send(
        new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, "/"),
        new FailingAtTheEnd());
    Logger log = (Logger) LoggerFactory.getLogger(EngineConnection.class);
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    log.addAppender(lines);
    try {
      channel.writeInbound(
          new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK),
          LastHttpContent.EMPTY_LAST_CONTENT);

      assertThat(lines.list)
          .extracting(line -> line.getThrowableProxy().getMessage())
          .containsExactly("a bug");
      assertThat(connection.isOpen()).isFalse();
    } finally {
      log.detachAppender(lines);
      channel.finishAndReleaseAll();
    }
  }

  @ParameterizedTest
  @CsvSource({"127.0.0.1, false, 30", "127.0.0.1, true, 2", "192.0.2.1, false, 2"})
  void closesAConnectionThatWasIdleSinceItsLastResponse(
      String host, boolean announcesLimit, int seconds) {
    EmbeddedChannel channel =
        new EmbeddedChannel() {
          @Override
          protected SocketAddress remoteAddress0() {
            return new InetSocketAddress(host, 1);
          }
        };
    channel.freezeTime();
    EngineConnection connection =
        new EngineConnection(channel, EngineAddress.parse("http://" + host), new IdleConnections());
    channel.pipeline().addLast(connection);
    HttpResponse head = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
    if (announcesLimit) {
      head.headers().set("Keep-Alive", "timeout=5, max=100");
    }

    for (int answerSeconds : new int[] {0, 60, 0}) {
      connection.send(
          new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, "/"), new Ignoring());
      pass(channel, answerSeconds);
      channel.writeInbound(head, LastHttpContent.EMPTY_LAST_CONTENT);
      pass(channel, seconds - 1);
      assertThat(connection.isOpen()).isTrue();
    }
    pass(channel, 1);
    assertThat(connection.isOpen()).isFalse();
    channel.finishAndReleaseAll();
  }

  private static void pass(EmbeddedChannel channel, int seconds) {
    channel.advanceTimeBy(seconds, TimeUnit.SECONDS);
    channel.runPendingTasks();
  }

  private static final class FailingAtTheEnd extends Ignoring {
    @Override
    public void onEnd() {
      throw new IllegalStateException("a bug");
    }
  }

  private static class Ignoring implements EngineConnection.Receiver {
    @Override
    public boolean onConnected(EngineConnection connection) {
      return true;
    }

    @Override
    public void onHead(HttpResponse head) {}

    @Override
    public void onBytes(byte[] bytes) {}

    @Override
    public void onEnd() {}

    @Override
    public void onUnsent(Throwable cause) {}

    @Override
    public void onBroken() {}
  }
}
