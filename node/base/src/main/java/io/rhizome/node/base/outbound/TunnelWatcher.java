// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.outbound;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.proxy.HttpProxyHandler;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import java.io.IOException;

/**
 * Fails a TLS connection with the status of a proxy that refuses CONNECT. The library alone reports
 * only a closed connection, so a wrong password would look like a broken network.
 */
final class TunnelWatcher extends ChannelInboundHandlerAdapter {
  /** The proxy has answered CONNECT with this status. */
  static final class Refusal extends IOException {
    private static final long serialVersionUID = 1L;
    final int status;

    private Refusal(int status) {
      this.status = status;
    }
  }

  private TunnelWatcher() {}

  /** Adds a watcher to a new connection, if that passes through a proxy. */
  static void addTo(ChannelPipeline pipeline) {
    ChannelHandlerContext tunnel = pipeline.context(HttpProxyHandler.class);
    if (tunnel != null) {
      pipeline.addBefore(tunnel.name(), null, new TunnelWatcher());
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof HttpResponse response && response.status().code() >= 300) {
      context.fireUserEventTriggered(
          new SslCloseCompletionEvent(new Refusal(response.status().code())));
    }
    context.fireChannelRead(message);
  }
}
