// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.link;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.function.LongSupplier;

/** Samples the round trip of TCP's handshake, which a circuit has only with its first relay. */
public final class HandshakeSampler extends ChannelInboundHandlerAdapter {
  private final LinkEstimate estimate;
  private final LongSupplier nanoTime;

  private HandshakeSampler(LinkEstimate estimate, LongSupplier nanoTime) {
    this.estimate = estimate;
    this.nanoTime = nanoTime;
  }

  /** Returns a factory whose sockets report to the estimate. */
  public static ChannelFactory<Channel> install(
      ChannelFactory<? extends Channel> sockets, LinkEstimate estimate, LongSupplier nanoTime) {
    return () -> {
      Channel socket = sockets.newChannel();
      socket.pipeline().addFirst(new HandshakeSampler(estimate, nanoTime));
      return socket;
    };
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    estimate.onHandshake(nanoTime.getAsLong(), LinuxTcp.rttNanos(context.channel()));
    context.fireChannelActive();
    context.pipeline().remove(this);
  }
}
