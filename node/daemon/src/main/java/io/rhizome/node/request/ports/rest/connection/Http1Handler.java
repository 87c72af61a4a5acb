// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.ports.rest.connection;

import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.ChannelOutputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.http.HttpExpectationFailedEvent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;

/**
 * Serves HTTP/1 clients as RFC 9112 asks where Armeria does not. Each connection has its own, right
 * behind the codec.
 *
 * <ul>
 *   <li>To a client of HTTP/1.0 an answer of unknown length ends with the connection, and each
 *       connection serves one request. {@code Host} is optional.
 *   <li>{@code Upgrade} together with {@code Expect} is not followed: the client would wait for the
 *       permission to send its body, and the server for the body.
 *   <li>After the last answer the client reads the end of the stream at once, while what it still
 *       sends is read and dropped: closing the connection now could destroy the answer on its way.
 * </ul>
 */
final class Http1Handler extends ChannelDuplexHandler {
  private boolean http10;
  private boolean lastAnswer;

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof HttpRequest request && request.decoderResult().isSuccess()) {
      HttpHeaders headers = request.headers();
      http10 = request.protocolVersion().compareTo(HttpVersion.HTTP_1_1) < 0;
      if (http10) {
        headers.set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
      }
      if (!headers.contains(HttpHeaderNames.HOST)) {
        InetSocketAddress here = (InetSocketAddress) context.channel().localAddress();
        headers.set(HttpHeaderNames.HOST, NetUtil.toSocketAddressString(here));
      }
      if (headers.contains(HttpHeaderNames.EXPECT)) {
        headers.remove(HttpHeaderNames.UPGRADE);
      }
    }
    context.fireChannelRead(message);
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (message instanceof HttpResponse response
        && response.status().codeClass() != HttpStatusClass.INFORMATIONAL) {
      HttpHeaders headers = response.headers();
      lastAnswer = headers.containsValue(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE, true);
      if (http10) {
        headers.remove(HttpHeaderNames.TRANSFER_ENCODING);
      }
    }
    if (message instanceof LastHttpContent) {
      ChannelPromise written = promise.unvoid();
      if (lastAnswer) {
        written.addListener(done -> endOutput(context.channel()));
      }
      var unused = context.write(message, written);
    } else {
      var unused = context.write(message, promise);
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    // Armeria would log these for each such client.
    if (event != ChannelOutputShutdownEvent.INSTANCE
        && event != HttpExpectationFailedEvent.INSTANCE) {
      context.fireUserEventTriggered(event);
    }
  }

  private static void endOutput(Channel channel) {
    SslHandler tls = channel.pipeline().get(SslHandler.class);
    if (tls != null) {
      var unused = tls.closeOutbound();
    } else if (channel instanceof DuplexChannel socket) {
      var unused = socket.shutdownOutput();
    }
  }
}
