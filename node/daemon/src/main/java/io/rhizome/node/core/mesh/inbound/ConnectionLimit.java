// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.mesh.inbound;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ServerChannel;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Limits the open connections of a gRPC port, and the time of their handshakes. Closes excess
 * connections immediately. Thread-safe.
 */
public final class ConnectionLimit {
  private final int maxConnections;
  private final Duration handshakeSilence;
  private final AtomicInteger open = new AtomicInteger();

  public ConnectionLimit(int maxConnections, Duration handshakeSilence) {
    this.handshakeSilence = handshakeSilence;
    this.maxConnections = maxConnections;
  }

  /** Installs the limit on a server socket. Call before binding it. */
  public <C extends ServerChannel> C on(C socket) {
    socket
        .pipeline()
        .addLast(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object accepted) {
                Channel channel = (Channel) accepted;
                if (open.incrementAndGet() > maxConnections) {
                  open.decrementAndGet();
                  channel.unsafe().closeForcibly();
                } else {
                  channel.closeFuture().addListener(closed -> open.decrementAndGet());
                  channel.pipeline().addFirst(new InboundHandshakeTime(handshakeSilence));
                  context.fireChannelRead(accepted);
                }
              }
            });
    return socket;
  }
}
