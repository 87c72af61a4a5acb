// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RequestTimingTest {
  private static final RequestTiming TIMING = new RequestTiming(412_000, 7_000, 0, 1_234_050_000);

  @Test
  void writesAndReadsMilliseconds() {
    String header = "network;dur=0.412, queue;dur=0.007, preparation;dur=0.000, model;dur=1234.050";

    assertThat(TIMING.header()).isEqualTo(header);
    assertThat(RequestTiming.parse(header + ", newer;dur=3, hit")).isEqualTo(TIMING);
  }

  @Test
  void ignoresTheHeadersOfOtherPrograms() {
    assertThat(RequestTiming.parse("db;dur=53, model;dur=2")).isNull();
    assertThat(RequestTiming.parse("network;dur=long")).isNull();
    assertThat(RequestTiming.parse("network;dur=-1, model;dur=NaN")).isEqualTo(RequestTiming.ZERO);
  }

  @Test
  void aPeerWithAFasterClockShortensNoPart() {
    assertThat(TIMING.withRestAsNetwork(1_000)).isEqualTo(TIMING);
  }
}
