// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.grpc;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.ProtocolNegotiationEvent;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslContext;
import io.netty.util.AsciiString;
import io.rhizome.node.policy.access.PortAuthenticator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Negotiates TLS on a gRPC port, or plain text if a caller on loopback starts with that. */
final class PlainOnLoopback implements InternalProtocolNegotiator.ProtocolNegotiator {
  /** The first byte of HTTP/2's preface. No TLS record starts with it. */
  private static final byte PREFACE_START = 'P';

  private final InternalProtocolNegotiator.ProtocolNegotiator plain =
      InternalProtocolNegotiators.serverPlaintext();
  private final InternalProtocolNegotiator.ProtocolNegotiator secure;

  PlainOnLoopback(SslContext tls) {
    secure = InternalProtocolNegotiators.serverTls(tls);
  }

  @Override
  public AsciiString scheme() {
    return secure.scheme();
  }

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
    return new ByteToMessageDecoder() {
      // gRPC's signal to start, which waits here until the protocol is known.
      private @Nullable Object start;

      @Override
      public void userEventTriggered(ChannelHandlerContext context, Object event) throws Exception {
        if (!(event instanceof ProtocolNegotiationEvent)) {
          super.userEventTriggered(context, event);
          return;
        }
        start = event;
        if (!PortAuthenticator.isLoopback(context.channel().remoteAddress())) {
          handOver(context, secure);
        }
      }

      @Override
      protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        handOver(context, in.getByte(in.readerIndex()) == PREFACE_START ? plain : secure);
      }

      private void handOver(
          ChannelHandlerContext context, InternalProtocolNegotiator.ProtocolNegotiator chosen) {
        context.pipeline().addAfter(context.name(), null, chosen.newHandler(grpc));
        context.fireUserEventTriggered(Objects.requireNonNull(start));
        context.pipeline().remove(this);
      }
    };
  }

  @Override
  public void close() {
    plain.close();
    secure.close();
  }
}
