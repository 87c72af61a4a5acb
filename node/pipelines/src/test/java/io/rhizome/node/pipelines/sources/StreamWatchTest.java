// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class StreamWatchTest {
  private static final long SECOND = 1_000_000_000;

  private StreamWatch watch = new StreamWatch(5, "");
  private long now;

  /**
   * Plays a connection whose lag changes each second. Returns its seconds, which are at most 300.
   */
  private int play(double firstLag, double growth, boolean hardware) {
    int seconds = 0;
    while (seconds < 300
        && !watch.onLag(
            now, (long) (Math.max(0, firstLag + growth * seconds) * SECOND), hardware)) {
      seconds++;
      now += SECOND;
    }
    return seconds;
  }

  @Test
  void aSlowDecoderGetsHardwareThenThreadsAndThenAFaultThatEndsWithItsCause() {
    assertThat(play(0, 0.5, false)).isEqualTo(14);
    assertThat(watch.decoding()).isEqualTo(Decoding.HARDWARE);
    assertThat(play(0, 0.5, true)).isEqualTo(14);
    assertThat(watch.decoding()).isEqualTo(Decoding.THREADS);
    assertThat(watch.shortfall()).isEmpty();

    assertThat(play(0, 0.5, false)).isEqualTo(14);
    assertThat(watch.shortfall()).isPresent();
    assertThat(play(0, 0.5, false)).isBetween(60, 72);

    assertThat(play(0, 0, false)).isEqualTo(300);
    assertThat(watch.shortfall()).isEmpty();
  }

  @Test
  void aStreamThatCatchesUpAfterAStallKeepsItsConnection() {
    assertThat(play(20, -0.5, false)).isEqualTo(300);
    assertThat(watch.decoding()).isEqualTo(Decoding.ONE_THREAD);
  }

  @Test
  void aHardwareDecoderThatGivesNoFrameIsGivenUp() {
    play(5, 0, false);
    watch.onNoFrames();

    assertThat(watch.decoding()).isEqualTo(Decoding.THREADS);
  }

  @Test
  void lastingDamageIsAFaultAndOneLostPacketIsNot() {
    for (int frame = 0; frame < 20; frame++) {
      watch.onFrame(false);
    }
    assertThat(watch.shortfall()).isEmpty();

    for (int frame = 0; frame < 300; frame++) {
      watch.onFrame(frame % 5 >= 2);
    }
    assertThat(watch.shortfall()).get().asString().contains("decoding errors");
  }

  @Test
  void aNamedDecoderOutlastsOneStallAndIsGivenUpAtTheSecond() {
    watch = new StreamWatch(5, "h264_v4l2m2m");
    play(5, 0, false);
    assertThat(watch.decoding()).isEqualTo(Decoding.NAMED);

    play(5, 0, false);
    assertThat(watch.decoding()).isEqualTo(Decoding.THREADS);
    assertThat(watch.shortfall()).get().asString().contains("h264_v4l2m2m");
  }
}
