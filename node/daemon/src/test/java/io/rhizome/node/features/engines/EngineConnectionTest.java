// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.engines;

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
import org.junit.jupiter.api.Test;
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

  private static final class FailingAtTheEnd implements EngineConnection.Receiver {
    @Override
    public boolean onConnected(EngineConnection connection) {
      return true;
    }

    @Override
    public void onHead(HttpResponse head) {}

    @Override
    public void onBytes(byte[] bytes) {}

    @Override
    public void onEnd() {
      throw new IllegalStateException("a bug");
    }

    @Override
    public void onUnsent(Throwable cause) {}

    @Override
    public void onBroken() {}
  }
}
