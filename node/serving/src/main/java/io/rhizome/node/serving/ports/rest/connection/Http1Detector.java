// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest.connection;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.CombinedChannelDuplexHandler;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.handler.logging.LoggingHandler;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.net.SocketAddress;
import java.util.List;
import java.util.function.Predicate;

/**
 * Puts an {@link Http1Handler} behind the codec of each connection that speaks HTTP/1. Armeria
 * creates that codec when it has found out which version a client speaks: over TLS by the
 * handshake, in plain text by the first {@value #PREFACE_BYTES} bytes.
 */
final class Http1Detector {
  private static final int PREFACE_BYTES = 4;
  private static final int TLS_HEADER_BYTES = 5;

  private Http1Detector() {}

  /** Watches a new connection over TLS. */
  static void watchTls(ChannelPipeline pipeline) {
    pipeline.addFirst(new PlainTextRefusal());
    awaitHandshake(pipeline);
  }

  /** Watches a new connection over TLS, or in plain text if its address is {@code local}. */
  static void watchEither(ChannelPipeline pipeline, Predicate<SocketAddress> local) {
    pipeline.addFirst(
        new ByteToMessageDecoder() {
          @Override
          protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
            if (in.readableBytes() < TLS_HEADER_BYTES) {
              return;
            }
            boolean secure = SslHandler.isEncrypted(in, false);
            if (!secure && !local.test(context.channel().remoteAddress())) {
              PlainTextRefusal.refuse(context, in);
              return;
            }
            // Armeria chooses the protocol by these bytes, and adds its handlers.
            context.fireChannelRead(in.readRetainedSlice(TLS_HEADER_BYTES));
            if (secure) {
              awaitHandshake(context.pipeline());
            } else {
              addHandler(context.pipeline());
            }
            context.pipeline().remove(this);
          }
        });
  }

  private static void awaitHandshake(ChannelPipeline pipeline) {
    pipeline.addLast(
        new ChannelInboundHandlerAdapter() {
          @Override
          public void userEventTriggered(ChannelHandlerContext context, Object event) {
            if (event instanceof SslHandshakeCompletionEvent) {
              addHandler(context.pipeline());
              context.pipeline().remove(this);
            }
            context.fireUserEventTriggered(event);
          }
        });
  }

  /** Watches a new connection in plain text. */
  static void watchPlainText(ChannelPipeline pipeline) {
    pipeline.addFirst(
        new ByteToMessageDecoder() {
          @Override
          protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
            if (in.readableBytes() >= PREFACE_BYTES) {
              context.fireChannelRead(in.readRetainedSlice(PREFACE_BYTES));
              addHandler(context.pipeline());
              context.pipeline().remove(this);
            }
          }
        });
  }

  private static void addHandler(ChannelPipeline pipeline) {
    // Armeria's codec is of a private class; HTTP/2 has no handler of this kind.
    ChannelHandlerContext codec = pipeline.context(CombinedChannelDuplexHandler.class);
    if (codec != null) {
      pipeline.addAfter(codec.name(), null, new Http1Handler());
      pipeline.addAfter(codec.name(), null, new RefusedBodyPace());
      pipeline.addAfter(codec.name(), null, new WriteBatcher(codec));
      // Each token would pass these. The batcher does the work of the first; the second only
      // traces.
      pipeline.remove(FlushConsolidationHandler.class);
      pipeline.remove(LoggingHandler.class);
    }
  }
}
