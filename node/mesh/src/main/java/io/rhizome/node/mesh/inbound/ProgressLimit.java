// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.inbound;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Closes a connection whose peer is too slow to finish a step, such as a handshake. The link is
 * unknown until the peer is, so the limit follows the bytes that arrive.
 *
 * <p>The peer starts with the time for which it may be silent. Each byte gives 50 ms of it back.
 * Example: with 10 s, a peer that sends 200 bytes every 9 s has until {@link #MAX_TIME}. One that
 * sends a byte each second is closed after 11 s.
 */
public final class ProgressLimit extends ChannelInboundHandlerAdapter {
  /** The longest time for the step, whatever arrives. */
  public static final Duration MAX_TIME = Duration.ofMinutes(2);

  /** Sets the minimum rate of 20 bytes/s, far below that of any usable link. */
  private static final long MILLIS_PER_BYTE = 50;

  private static final long TICK_MILLIS = 1_000;

  private final long silenceMillis;
  private final Predicate<ChannelPipeline> finished;
  private @Nullable Future<?> ticks;
  private long leftMillis;
  private long spentMillis;

  /**
   * Creates the handler of one connection.
   *
   * @param silence the longest time without a byte
   * @param finished tests whether the step is over, after which the handler removes itself
   */
  public ProgressLimit(Duration silence, Predicate<ChannelPipeline> finished) {
    this.silenceMillis = silence.toMillis();
    this.leftMillis = silenceMillis;
    this.finished = finished;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    ticks =
        context
            .executor()
            .scheduleAtFixedRate(
                () -> tick(context), TICK_MILLIS, TICK_MILLIS, TimeUnit.MILLISECONDS);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    if (ticks != null) {
      ticks.cancel(false);
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof ByteBuf bytes) {
      leftMillis = Math.min(silenceMillis, leftMillis + bytes.readableBytes() * MILLIS_PER_BYTE);
    }
    context.fireChannelRead(message);
  }

  private void tick(ChannelHandlerContext context) {
    leftMillis -= TICK_MILLIS;
    spentMillis += TICK_MILLIS;
    if (finished.test(context.pipeline())) {
      context.pipeline().remove(this);
    } else if (spentMillis >= MAX_TIME.toMillis()) {
      // Bypasses gRPC's handler, which delays a close for as long as the peer keeps a call open.
      var _ = context.close();
    } else if (leftMillis <= 0) {
      var _ = context.channel().close();
    }
  }
}
