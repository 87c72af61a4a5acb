// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class PacketLaneTest {
  private static final long MILLISECOND = 1_000_000;

  /** A packet of 1,000 bytes takes 10 ms to send and 40 ms to travel. */
  private static final WanLink LINK =
      new WanLink(Duration.ofMillis(40), 800, Duration.ofMillis(25), 0);

  private final PacketLane lane = new PacketLane(LINK, new Random(1), 0);
  private final List<byte[]> received = new ArrayList<>();

  @Test
  void deliversAfterTheTimeToSendAndTheDelay() {
    offer(2);

    assertThat(lane.deliver(49 * MILLISECOND, received::add)).isEqualTo(MILLISECOND);
    assertThat(received).isEmpty();
    assertThat(lane.deliver(50 * MILLISECOND, received::add)).isEqualTo(10 * MILLISECOND);
    assertThat(received).hasSize(1);
  }

  @Test
  void dropsPacketsThatWouldWaitLongerThanTheQueue() {
    offer(10);

    lane.deliver(Long.MAX_VALUE, received::add);

    assertThat(lane.deliveredBytes()).isEqualTo(3_000);
    assertThat(lane.droppedPackets()).isEqualTo(7);
  }

  @Test
  void losesTheGivenShareOfPackets() {
    lane.setLink(LINK.withQueue(Duration.ofHours(1)).withLoss(0.02));

    offer(10_000);

    assertThat(lane.droppedPackets()).isBetween(150L, 250L);
  }

  @Test
  void dropsThePacketsInFlightWhenAnOutageBegins() {
    offer(1);
    lane.setCut(true);
    offer(1);
    lane.setCut(false);
    offer(1);

    lane.deliver(Long.MAX_VALUE, received::add);

    assertThat(received).hasSize(1);
  }

  private void offer(int packets) {
    for (int i = 0; i < packets; i++) {
      lane.offer(new byte[1000], 0);
    }
  }
}
