// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.util.ReferenceCountUtil;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One of the two connections of a circuit, at the relay. Copies its bytes to the other one, and
 * reads only while that one can write. TCP's flow control therefore reaches from end to end, and
 * the relay holds little more than {@link #BUFFER_BYTES} for each direction.
 */
final class CircuitEnd extends ChannelDuplexHandler {
  private static final int BUFFER_BYTES = 32 << 10;

  /** A relay that stops keeps a circuit until it has been unused for this long. */
  private static final long QUIET_SECONDS = 2;

  private final Consumer<Channel> prepare;
  private final CompletableFuture<ChannelHandlerContext> attached = new CompletableFuture<>();
  private final List<Object> early = new ArrayList<>();
  private @Nullable ChannelHandlerContext other;
  private volatile boolean used;

  /** Creates an end. {@code prepare} receives its connection when that arrives. */
  CircuitEnd(Consumer<Channel> prepare) {
    this.prepare = prepare;
  }

  /** Joins two ends as soon as both have their connections. */
  static void join(CircuitEnd one, CircuitEnd two) {
    var _ =
        one.attached.thenAcceptBoth(
            two.attached,
            (first, second) -> {
              first.executor().execute(() -> one.copyTo(first, second));
              second.executor().execute(() -> two.copyTo(second, first));
            });
  }

  boolean isAttached() {
    return attached.isDone();
  }

  boolean isOpen() {
    return isAttached() && attached.join().channel().isOpen();
  }

  /** Closes the connection, now or when it arrives. Thread-safe. */
  void abort() {
    var _ = attached.thenAccept(CircuitEnd::closeNow);
  }

  private static void closeNow(ChannelHandlerContext context) {
    var _ = context.close();
  }

  /** Closes the connection after it has sent what it holds. Thread-safe. */
  void finish() {
    var _ =
        attached.thenAccept(context ->
            context.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(sent -> closeNow(context)));
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    context
        .channel()
        .config()
        .setAutoRead(false)
        .setRecvByteBufAllocator(new FixedRecvByteBufAllocator(BUFFER_BYTES / 2))
        .setWriteBufferWaterMark(new WriteBufferWaterMark(BUFFER_BYTES / 2, BUFFER_BYTES));
    prepare.accept(context.channel());
    attached.complete(context);
  }

  private void copyTo(ChannelHandlerContext context, ChannelHandlerContext target) {
    other = target;
    for (Object bytes : early) {
      var _ = target.writeAndFlush(bytes);
    }
    early.clear();
    readIfWritable(context, target);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object bytes) {
    used = true;
    if (other == null) {
      early.add(bytes);
    } else {
      var _ = other.writeAndFlush(bytes);
      ((CircuitEnd) other.handler()).used = true;
      readIfWritable(context, other);
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    ChannelHandlerContext source = other;
    if (source != null) {
      source.executor().execute(() -> readIfWritable(source, context));
    }
  }

  private static void readIfWritable(ChannelHandlerContext source, ChannelHandlerContext target) {
    source.channel().config().setAutoRead(target.channel().isWritable());
  }

  /** Ignores the server's command to end a connection that has not finished a TLS handshake. */
  @Override
  public void write(ChannelHandlerContext context, Object command, ChannelPromise promise) {
    ReferenceCountUtil.release(command);
    promise.trySuccess();
  }

  /** Called when the server begins to stop. Calls that run through the circuit may finish. */
  @Override
  public void close(ChannelHandlerContext context, ChannelPromise promise) {
    used = false;
    var _ =
        context
            .executor()
            .schedule(
                () -> {
                  if (used) {
                    close(context, promise);
                  } else {
                    var unusedToo = context.close(promise);
                  }
                },
                QUIET_SECONDS,
                TimeUnit.SECONDS);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    closeNow(context);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    early.forEach(ReferenceCountUtil::release);
    early.clear();
  }
}
