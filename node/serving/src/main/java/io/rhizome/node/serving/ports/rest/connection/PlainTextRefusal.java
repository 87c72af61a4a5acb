// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest.connection;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Tells a client that speaks plain HTTP to a port with TLS what to do. First in the pipeline. */
public final class PlainTextRefusal extends ByteToMessageDecoder {
  private static final String BODY = "{\"error\":\"this port speaks TLS: use https://\"}";
  private static final String ANSWER =
      "HTTP/1.1 400 Bad Request\r\nContent-Type: application/json\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s"
          .formatted(BODY.length(), BODY);

  private static final String REDIRECT =
      "HTTP/1.1 307 Temporary Redirect\r\nLocation: https://%s/\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";

  /** A browser asks for the console so. A program is not redirected: it has exposed its key. */
  private static final Pattern BROWSER =
      Pattern.compile(
          "GET / HTTP/1\\.1\r\nHost: ([\\w.:\\[\\]-]{1,260})\r\n.*\\bAccept: text/html",
          Pattern.CASE_INSENSITIVE | Pattern.DOTALL);

  private static final int MAX_HEAD_BYTES = 2 << 10;

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    if (Character.isUpperCase(in.getByte(in.readerIndex()))) {
      // A letter starts an HTTP method, but never a TLS record.
      refuse(context, in);
    } else {
      context.pipeline().remove(this);
    }
  }

  /** Drops what the client sent, answers it, and closes the connection. */
  static void refuse(ChannelHandlerContext context, ByteBuf in) {
    int length = Math.min(in.readableBytes(), MAX_HEAD_BYTES);
    Matcher browser =
        BROWSER.matcher(in.toString(in.readerIndex(), length, StandardCharsets.US_ASCII));
    String answer = browser.lookingAt() ? REDIRECT.formatted(browser.group(1)) : ANSWER;
    in.skipBytes(in.readableBytes());
    context
        .writeAndFlush(Unpooled.copiedBuffer(answer, StandardCharsets.US_ASCII))
        .addListener(ChannelFutureListener.CLOSE);
  }
}
