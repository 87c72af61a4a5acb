// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.inbound;

import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import java.time.Duration;

/**
 * Replaces the fixed time for the handshakes of an inbound gRPC connection, TLS and HTTP/2, with a
 * {@link ProgressLimit}. The server's own handshake time-out must be that limit's maximum.
 *
 * <p>gRPC has no setting for Netty's limit of ten seconds, whose timer starts as soon as gRPC adds
 * the TLS handler. That handler is therefore exchanged before it has read a byte.
 */
public final class InboundHandshakeTime extends ChannelInboundHandlerAdapter {
  private final Duration silence;

  /** Creates the handler of one connection, whose peer may be silent for this time. */
  public InboundHandshakeTime(Duration silence) {
    this.silence = silence;
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    context.fireChannelActive();
    ChannelPipeline pipeline = context.pipeline();
    ChannelHandlerContext original = pipeline.context(SslHandler.class);
    if (original != null) {
      exchange(pipeline, original.name(), (SslHandler) original.handler());
    }
    pipeline.replace(this, null, new ProgressLimit(silence, InboundHandshakeTime::isFinished));
  }

  private static boolean isFinished(ChannelPipeline pipeline) {
    Http2ConnectionHandler http = pipeline.get(Http2ConnectionHandler.class);
    return http != null && http.decoder().prefaceReceived();
  }

  private static void exchange(ChannelPipeline pipeline, String name, SslHandler original) {
    // On removal, a handler releases its engine and reports a failed handshake.
    SslHandler patient = new SslHandler(ReferenceCountUtil.retain(original.engine()));
    patient.setHandshakeTimeoutMillis(0);
    ChannelHandler mute =
        new ChannelInboundHandlerAdapter() {
          @Override
          public void userEventTriggered(ChannelHandlerContext context, Object failure) {}
        };
    pipeline.addAfter(name, null, mute).remove(original).replace(mute, name, patient);
  }
}
