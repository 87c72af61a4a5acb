// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LagMeterTest {
  private final SteppedTimers loop = new SteppedTimers();

  /** The time that has passed without the loop running its timers. */
  private long stallNanos;

  private final LagMeter meter = new LagMeter(() -> loop.now() + stallNanos, loop);

  @Test
  void beatsOnlyForASecondAfterAReading() {
    loop.advance(ofSeconds(60));
    assertThat(loop.fired).isZero();

    assertThat(meter.lagNanos()).isZero();
    loop.advance(ofSeconds(60));

    assertThat(loop.fired).isEqualTo(20);
    assertThat(meter.lagNanos()).isZero();
  }

  @Test
  void showsAStallForAsLongAsItIsRead() {
    for (int i = 0; i < 10; i++) {
      assertThat(meter.lagNanos()).isZero();
      loop.advance(ofMillis(500));
    }

    stallNanos = ofMillis(350).toNanos();

    assertThat(meter.lagNanos()).isEqualTo(ofMillis(300).toNanos());
  }

  @Test
  void showsAStallThatBeginsWithTheFirstReading() {
    assertThat(meter.lagNanos()).isZero();

    stallNanos = ofMillis(350).toNanos();

    assertThat(meter.lagNanos()).isEqualTo(ofMillis(300).toNanos());
  }
}
