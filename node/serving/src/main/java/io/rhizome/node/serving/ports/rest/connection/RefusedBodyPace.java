// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest.connection;

import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.concurrent.TimeUnit;

/**
 * Throttles the rest of a request body to a few megabytes a second after a 429 response. At full
 * speed, rejected clients would take CPU time from admitted requests. Each HTTP/1 connection has
 * its own instance.
 */
final class RefusedBodyPace extends ChannelDuplexHandler {
  static final int PIECE_BYTES = 1 << 20;
  static final long PAUSE_MILLIS = 250;

  private boolean refused;
  private int dropped;

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof HttpRequest) {
      refused = false;
    } else if (refused && message instanceof HttpContent content) {
      dropped += content.content().readableBytes();
      if (dropped >= PIECE_BYTES) {
        dropped = 0;
        pause(context);
      }
    }
    context.fireChannelRead(message);
  }

  private static void pause(ChannelHandlerContext context) {
    ChannelConfig connection = context.channel().config();
    connection.setAutoRead(false);
    var _ =
        context
            .executor()
            .schedule(() -> connection.setAutoRead(true), PAUSE_MILLIS, TimeUnit.MILLISECONDS);
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (message instanceof HttpResponse response) {
      refused = response.status().equals(HttpResponseStatus.TOO_MANY_REQUESTS);
    }
    var _ = context.write(message, promise);
  }
}
