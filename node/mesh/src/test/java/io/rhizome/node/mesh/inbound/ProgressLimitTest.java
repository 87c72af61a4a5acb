// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.inbound;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.Test;

/** A connection without a socket, in virtual time. The peer may be silent for 10 s. */
class ProgressLimitTest {
  private static final int STILL_OPEN = 600;

  private static int secondsOpen(
      IntUnaryOperator bytesAtSecond, int finishSecond, ChannelHandler... later) {
    EmbeddedChannel channel = new EmbeddedChannel();
    channel.freezeTime();
    int[] second = {0};
    channel
        .pipeline()
        .addLast(new ProgressLimit(Duration.ofSeconds(10), any -> second[0] >= finishSecond))
        .addLast(later);
    while (channel.isOpen() && second[0] < STILL_OPEN) {
      channel.writeInbound(Unpooled.wrappedBuffer(new byte[bytesAtSecond.applyAsInt(second[0])]));
      second[0]++;
      channel.advanceTimeBy(1, TimeUnit.SECONDS);
      channel.runPendingTasks();
    }
    channel.finishAndReleaseAll();
    return second[0];
  }

  @Test
  void closesASilentPeerHoweverMuchItSentBefore() {
    assertThat(secondsOpen(second -> 0, STILL_OPEN)).isEqualTo(10);
    assertThat(secondsOpen(second -> second == 5 ? 60_000 : 0, STILL_OPEN)).isEqualTo(15);
  }

  @Test
  void closesAPeerBelowTheMinimumRate() {
    assertThat(secondsOpen(second -> 1, STILL_OPEN)).isEqualTo(11);
  }

  @Test
  void keepsASlowPeerThatFinishes() {
    assertThat(secondsOpen(second -> second % 9 == 0 && second < 60 ? 200 : 0, 60))
        .isEqualTo(STILL_OPEN);
  }

  @Test
  void closesAPeerThatKeepsSendingAfterTwoMinutes() {
    assertThat(secondsOpen(second -> 200, STILL_OPEN)).isEqualTo(120);
  }

  @Test
  void closesAPeerAfterTwoMinutesAlthoughGrpcWaitsForItsOpenCall() {
    var waiting =
        new ChannelOutboundHandlerAdapter() {
          @Override
          public void close(ChannelHandlerContext context, ChannelPromise promise) {}
        };

    assertThat(secondsOpen(second -> 200, STILL_OPEN, waiting)).isEqualTo(120);
  }
}
