// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class LinkSamplerTest {
  private static final int PACKET = 1_448;

  private long nowNanos;
  private final LinkEstimate link = new LinkEstimate();
  private final EmbeddedChannel connection =
      new EmbeddedChannel(new LinkSampler(link, () -> nowNanos));

  private static ByteBuf records(int count, int bytes) {
    ByteBuf all = Unpooled.buffer();
    for (int i = 0; i < count; i++) {
      all.writeByte(23).writeShort(0x0303).writeShort(bytes).writeZero(bytes);
    }
    return all;
  }

  /** Delivers bytes in reads of one size, with a pause before each. */
  private void deliver(ByteBuf bytes, int readBytes, long pauseMicros) {
    while (bytes.isReadable()) {
      nowNanos += TimeUnit.MICROSECONDS.toNanos(pauseMicros);
      connection.writeInbound(bytes.readRetainedSlice(Math.min(readBytes, bytes.readableBytes())));
    }
  }

  private void deliverAtKbit(int kbit, ByteBuf bytes) {
    deliver(bytes, PACKET, PACKET * 8_000L / kbit);
  }

  @Test
  void findsALinkThinThatDeliversPacketByPacket() {
    deliverAtKbit(512, records(1, 8_400));
    assertThat(link.isThin()).isFalse();
    assertThat(link.isInDoubt()).isTrue();

    deliverAtKbit(512, records(1, 8_400));
    assertThat(link.isThin()).isTrue();
  }

  @Test
  void findsAMegabitWide() {
    deliverAtKbit(1_000, records(20, 16_000));

    assertThat(link.isThin()).isFalse();
  }

  @Test
  void ignoresThePausesOfASenderBetweenRecords() {
    deliver(records(100, 1_200), 1_205, 1_000_000);

    assertThat(link.isThin()).isFalse();
  }

  @Test
  void ignoresTheBurstsOfALongLinkOrABusyReader() {
    deliver(records(50, 16_000), 10 * PACKET, 800_000);

    assertThat(link.isThin()).isFalse();
  }

  @Test
  void ignoresASenderThatPacesItsPacketsOnALongLink() {
    long rttNanos = TimeUnit.MILLISECONDS.toNanos(800);
    for (int i = 0; i < 100; i++) {
      link.onArrival(0, PACKET, rttNanos / 29, rttNanos);
    }

    assertThat(link.isThin()).isFalse();
  }

  @Test
  void keepsALinkThinForTwoMinutesAndUntilSeveralSamplesAreFast() {
    deliverAtKbit(64, records(1, 16_000));
    deliverAtKbit(20_000, records(1, 16_000));
    assertThat(link.isThin()).isTrue();

    nowNanos += TimeUnit.MINUTES.toNanos(2);
    deliverAtKbit(64, records(1, 4_000));
    deliverAtKbit(20_000, records(1, 4_000));
    assertThat(link.isThin()).isTrue();

    deliverAtKbit(20_000, records(1, 8_400));
    assertThat(link.isThin()).isFalse();
  }
}
