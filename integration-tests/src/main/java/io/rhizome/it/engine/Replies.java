// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.engine;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import java.nio.charset.StandardCharsets;

/** Sends non-streaming responses. */
final class Replies {
  private Replies() {}

  static void send(Channel channel, int status, String text) {
    send(channel, status, text.getBytes(StandardCharsets.UTF_8));
  }

  static void send(Channel channel, int status, byte[] body) {
    FullHttpResponse response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status), Unpooled.wrappedBuffer(body));
    boolean json = body.length > 0 && (body[0] == '{' || body[0] == '[');
    response
        .headers()
        .set(HttpHeaderNames.CONTENT_TYPE, json ? "application/json" : "text/plain; charset=utf-8")
        .set(HttpHeaderNames.CONTENT_LENGTH, body.length);
    if (status == 503) {
      response.headers().set(HttpHeaderNames.RETRY_AFTER, 1);
    }
    var _ = channel.writeAndFlush(response);
  }

  /** Sends an error in the OpenAI format. */
  static void error(Channel channel, int status, String message) {
    ObjectNode body = JsonNodeFactory.instance.objectNode();
    body.putObject("error")
        .put("message", message)
        .put("type", status < 500 ? "invalid_request_error" : "server_error")
        .putNull("param")
        .put("code", status);
    send(channel, status, body.toString());
  }
}
