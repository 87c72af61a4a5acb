// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.ports.rest.connection;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.LastHttpContent;

/**
 * Sends all that an event loop writes to an HTTP/1 connection in one round with one system call: a
 * short answer with its head, or a stream's last token with its closing events. Each connection has
 * its own instance, behind the codec.
 *
 * <p>Armeria flushes each part of an answer, and writes the next only when that one has left. This
 * handler confirms parts at once, and flushes when the loop has read its ready connections. After
 * {@value #MAX_UNCONFIRMED_BYTES} bytes one part waits for the socket, so a client that does not
 * read still stops its answer.
 */
final class WriteBatcher extends ChannelOutboundHandlerAdapter {
  static final int MAX_UNCONFIRMED_BYTES = 16 << 10;

  /** The bytes that were confirmed since the last part that waited for the socket. */
  private int earlyBytes;

  private boolean unflushed;
  private boolean flushQueued;

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    unflushed = true;
    earlyBytes += message instanceof HttpContent part ? part.content().readableBytes() : 0;
    if (message instanceof HttpObject
        && !(message instanceof LastHttpContent)
        && earlyBytes <= MAX_UNCONFIRMED_BYTES) {
      var unused = context.write(message, context.voidPromise());
      promise.trySuccess();
    } else {
      earlyBytes = 0;
      var unused = context.write(message, promise);
    }
  }

  @Override
  public void flush(ChannelHandlerContext context) {
    if (unflushed && !flushQueued) {
      flushQueued = true;
      context.executor().execute(() -> flushNow(context));
    }
  }

  private void flushNow(ChannelHandlerContext context) {
    flushQueued = false;
    unflushed = false;
    context.flush();
  }

  @Override
  public void close(ChannelHandlerContext context, ChannelPromise promise) {
    flushNow(context);
    var unused = context.close(promise);
  }
}
