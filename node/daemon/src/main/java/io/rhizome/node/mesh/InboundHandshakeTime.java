// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh;

import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import java.util.concurrent.TimeUnit;

/**
 * Gives an inbound connection the time for a TLS handshake on a thin link.
 *
 * <p>gRPC has no setting for Netty's limit of ten seconds, whose timer starts as soon as gRPC adds
 * the TLS handler. That handler is therefore exchanged before it has read a byte.
 */
final class InboundHandshakeTime extends ChannelInboundHandlerAdapter {
  /** Covers two lost packets behind queues of 2 s. The link is unknown until the peer is. */
  static final long SECONDS = 30;

  @Override
  public void channelActive(ChannelHandlerContext context) {
    context.fireChannelActive();
    ChannelPipeline pipeline = context.pipeline();
    ChannelHandlerContext original = pipeline.context(SslHandler.class);
    if (original != null) {
      exchange(pipeline, original.name(), (SslHandler) original.handler());
    }
    pipeline.remove(this);
  }

  private static void exchange(ChannelPipeline pipeline, String name, SslHandler original) {
    // On removal, a handler releases its engine and reports a failed handshake.
    SslHandler patient = new SslHandler(ReferenceCountUtil.retain(original.engine()));
    patient.setHandshakeTimeout(SECONDS, TimeUnit.SECONDS);
    ChannelHandler mute =
        new ChannelInboundHandlerAdapter() {
          @Override
          public void userEventTriggered(ChannelHandlerContext context, Object failure) {}
        };
    pipeline.addAfter(name, null, mute).remove(original).replace(mute, name, patient);
  }
}
