// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RefusedBodyPaceTest {
  private final EmbeddedChannel connection = new EmbeddedChannel(new RefusedBodyPace());

  private void request() {
    connection.writeInbound(new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.POST, "/"));
  }

  private void answer(HttpResponseStatus status) {
    connection.writeOutbound(new DefaultHttpResponse(HttpVersion.HTTP_1_1, status));
  }

  /** Returns whether reading continues after this many body bytes. */
  private boolean isReadAfter(int bytes) {
    connection.writeInbound(new DefaultHttpContent(Unpooled.wrappedBuffer(new byte[bytes])));
    return connection.config().isAutoRead();
  }

  @Test
  void throttlesTheRestOfABodyAfter429() {
    request();
    assertThat(isReadAfter(RefusedBodyPace.PIECE_BYTES)).isTrue();
    answer(HttpResponseStatus.TOO_MANY_REQUESTS);

    assertThat(isReadAfter(RefusedBodyPace.PIECE_BYTES - 1)).isTrue();
    assertThat(isReadAfter(1)).isFalse();

    connection.advanceTimeBy(RefusedBodyPace.PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    connection.runScheduledPendingTasks();
    assertThat(connection.config().isAutoRead()).isTrue();
  }

  @Test
  void readsAllOtherBodiesAtFullSpeed() {
    request();
    answer(HttpResponseStatus.TOO_MANY_REQUESTS);
    request();
    assertThat(isReadAfter(RefusedBodyPace.PIECE_BYTES)).isTrue();
    answer(HttpResponseStatus.BAD_REQUEST);
    assertThat(isReadAfter(RefusedBodyPace.PIECE_BYTES)).isTrue();
  }
}
