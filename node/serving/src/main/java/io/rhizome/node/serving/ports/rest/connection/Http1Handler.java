// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest.connection;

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
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.NetUtil;
import io.netty.util.ReferenceCountUtil;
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
 *   <li>Only the last of several pipelined answers says {@code Connection: close}. Armeria says so
 *       in each head that it writes once it knows of the end. A request behind the last is not run.
 *   <li>After the last answer the client reads the end of the stream at once, while what it still
 *       sends is read and dropped: closing the connection now could destroy the answer on its way.
 * </ul>
 */
final class Http1Handler extends ChannelDuplexHandler {
  private static final long NONE = Long.MAX_VALUE;

  private long requests;
  private long answers;

  /** The number of the request whose answer ends the connection, counted from 1. */
  private long lastRequest = NONE;

  private boolean lastIsHttp10;

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof HttpRequest) {
      requests++;
    }
    if (requests > lastRequest && message instanceof HttpObject) {
      ReferenceCountUtil.release(message);
      return;
    }
    if (message instanceof HttpRequest request) {
      onRequest(context, request);
    }
    context.fireChannelRead(message);
  }

  private void onRequest(ChannelHandlerContext context, HttpRequest request) {
    if (!request.decoderResult().isSuccess()) {
      lastRequest = requests;
      return;
    }
    HttpHeaders headers = request.headers();
    lastIsHttp10 = request.protocolVersion().compareTo(HttpVersion.HTTP_1_1) < 0;
    if (lastIsHttp10) {
      headers.set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
    }
    if (!HttpUtil.isKeepAlive(request)) {
      lastRequest = requests;
    }
    if (!headers.contains(HttpHeaderNames.HOST)) {
      InetSocketAddress here = (InetSocketAddress) context.channel().localAddress();
      headers.set(HttpHeaderNames.HOST, NetUtil.toSocketAddressString(here));
    }
    if (headers.contains(HttpHeaderNames.EXPECT)) {
      headers.remove(HttpHeaderNames.UPGRADE);
    }
  }

  private void onAnswer(HttpResponse response) {
    answers++;
    if (lastRequest == NONE && !HttpUtil.isKeepAlive(response)) {
      // The server ends the connection. After an error it may have dropped the later requests.
      boolean failed = response.status().code() >= HttpResponseStatus.BAD_REQUEST.code();
      lastRequest = failed ? answers : requests;
    }
    if (lastRequest != NONE) {
      HttpUtil.setKeepAlive(response, answers < lastRequest);
    }
    if (lastIsHttp10 && answers >= lastRequest) {
      response.headers().remove(HttpHeaderNames.TRANSFER_ENCODING);
    }
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (message instanceof HttpResponse response
        && response.status().codeClass() != HttpStatusClass.INFORMATIONAL) {
      onAnswer(response);
    }
    if (message instanceof LastHttpContent) {
      ChannelPromise written = promise.unvoid();
      if (answers >= lastRequest) {
        written.addListener(done -> endOutput(context.channel()));
      }
      var _ = context.write(message, written);
    } else {
      var _ = context.write(message, promise);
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
      var _ = tls.closeOutbound();
    } else if (channel instanceof DuplexChannel socket) {
      var _ = socket.shutdownOutput();
    }
  }
}
