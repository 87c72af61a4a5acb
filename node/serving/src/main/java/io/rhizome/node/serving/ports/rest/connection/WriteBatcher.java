// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest.connection;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.concurrent.FastThreadLocal;
import org.jspecify.annotations.Nullable;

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

  /** The most bytes around a chunk: its length in hexadecimal, and two line ends. */
  private static final int FRAME_BYTES = 12;

  private static final int LINE_END = '\r' << 8 | '\n';

  private static final FastThreadLocal<LastChunk> LAST_CHUNK =
      new FastThreadLocal<>() {
        @Override
        protected LastChunk initialValue() {
          return new LastChunk();
        }
      };

  /** The context behind the codec, which takes encoded bytes. */
  private final ChannelHandlerContext codec;

  private final Runnable flushTask = this::flushNow;

  /** The bytes that were confirmed since the last part that waited for the socket. */
  private int earlyBytes;

  private boolean unflushed;
  private boolean flushQueued;

  /** The head of the chunked answer whose body is being sent; null if there is none. */
  private @Nullable HttpResponse chunkedAnswer;

  WriteBatcher(ChannelHandlerContext codec) {
    this.codec = codec;
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (message instanceof LastHttpContent) {
      chunkedAnswer = null;
    } else if (message instanceof HttpResponse head) {
      chunkedAnswer = HttpUtil.isTransferEncodingChunked(head) ? head : null;
    }
    unflushed = true;
    earlyBytes += message instanceof HttpContent part ? part.content().readableBytes() : 0;
    if (message instanceof HttpObject
        && !(message instanceof LastHttpContent)
        && earlyBytes <= MAX_UNCONFIRMED_BYTES) {
      var _ = context.write(message, context.voidPromise());
      promise.trySuccess();
    } else {
      earlyBytes = 0;
      var _ = context.write(message, promise);
    }
  }

  @Nullable HttpResponse chunkedAnswer() {
    return chunkedAnswer;
  }

  /**
   * Sends a chunk of the {@link #chunkedAnswer}, in one buffer where the codec would use three.
   *
   * @return the write if it must wait for the socket, or null if it is confirmed
   */
  @Nullable ChannelFuture writeChunk(byte[] bytes) {
    ByteBuf chunk = codec.alloc().ioBuffer(bytes.length + FRAME_BYTES);
    ByteBufUtil.writeAscii(chunk, Integer.toHexString(bytes.length));
    chunk.writeShort(LINE_END).writeBytes(bytes).writeShort(LINE_END);
    unflushed = true;
    earlyBytes += bytes.length;
    boolean waits = earlyBytes > MAX_UNCONFIRMED_BYTES;
    earlyBytes = waits ? 0 : earlyBytes;
    ChannelFuture write = codec.write(chunk, waits ? codec.newPromise() : codec.voidPromise());
    if (!flushQueued) {
      flushQueued = true;
      LAST_CHUNK.get().moveTo(this);
    }
    return waits ? write : null;
  }

  /**
   * The connection that got the last chunk of an event loop. It is flushed as soon as another one
   * gets a chunk, so a token neither waits for those of other streams nor leaves the CPU's cache.
   */
  private static final class LastChunk implements Runnable {
    private @Nullable WriteBatcher owner;

    void moveTo(WriteBatcher next) {
      WriteBatcher before = owner;
      owner = next;
      if (before == null) {
        next.codec.executor().execute(this);
      } else {
        before.flushNow();
      }
    }

    @Override
    public void run() {
      WriteBatcher last = owner;
      owner = null;
      if (last != null) {
        last.flushNow();
      }
    }
  }

  @Override
  public void flush(ChannelHandlerContext context) {
    flushLater();
  }

  private void flushLater() {
    if (unflushed && !flushQueued) {
      flushQueued = true;
      codec.executor().execute(flushTask);
    }
  }

  private void flushNow() {
    flushQueued = false;
    unflushed = false;
    codec.flush();
  }

  @Override
  public void close(ChannelHandlerContext context, ChannelPromise promise) {
    chunkedAnswer = null;
    flushNow();
    var _ = context.close(promise);
  }
}
