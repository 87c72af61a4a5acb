// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.Forecast;
import io.rhizome.scheduler.Prefill;
import java.util.Map;
import org.junit.jupiter.api.Test;

class EngineSpeedsTest {
  private static final long MILLI = 1_000_000;
  private static final long GB = 1_000_000_000;
  private static final long HOUR_MILLIS = 3_600_000;
  private static final Prefill PROMPT = new Prefill(144, 0, 0);

  private final EngineSpeeds speeds = new EngineSpeeds(Map.of());

  /** Adds a stream of 101 tokens. */
  private void stream(boolean loaded, long firstMillis, long tokenMillis) {
    speeds.add(
        0,
        "a",
        4 * GB,
        new EngineSpeeds.Sample(
            loaded, PROMPT, firstMillis * MILLI, (firstMillis + 100 * tokenMillis) * MILLI, 101));
  }

  @Test
  void separatesLoadingPrefillAndTokens() {
    stream(true, 400, 10);
    stream(false, 3_400, 10);
    assertThat(speeds.expected(0, "a", 4 * GB))
        .isEqualTo(new EngineSpeeds.Speed(4 * GB, 3_000 * MILLI, MILLI, 10 * MILLI, 101, 2, 0));
  }

  @Test
  void scalesTheSpeedsOfOneModelToTheNextAlsoAfterARestart() {
    stream(true, 400, 5);
    stream(false, 3_400, 5);
    EngineSpeeds.Speed other = new EngineSpeeds(speeds.all()).expected(0, "b", 8 * GB);
    assertThat(other.tokenNanos()).isEqualTo(10 * MILLI);
    assertThat(other.loadNanos()).isEqualTo(6_000 * MILLI);
    assertThat(speeds.measured("a", 5 * GB).tokenNanos()).isZero();
  }

  @Test
  void takesNoTokenTimeFromAWholeAnswerThatIncludesALoad() {
    speeds.add(0, "a", GB, new EngineSpeeds.Sample(false, PROMPT, 0, 9_000 * MILLI, 90));
    assertThat(speeds.measured("a", GB).tokenNanos()).isZero();
    speeds.add(0, "a", GB, new EngineSpeeds.Sample(true, PROMPT, 0, 1_000 * MILLI, 90));
    assertThat(speeds.measured("a", GB).tokenNanos()).isEqualTo(10 * MILLI);
  }

  @Test
  void oneDisturbedAnswerDoesNotMakeAnEngineClearlySlower() {
    stream(true, 400, 8);
    stream(true, 400, 800);
    assertThat(speeds.measured("a", 4 * GB).tokenNanos()).isEqualTo(10 * MILLI);
  }

  @Test
  void slowTimesFadeToThoseOfAnUnknownEngineWhateverTheClockSays() {
    stream(true, 400, 200);
    assertThat(speeds.expected(-HOUR_MILLIS, "a", 4 * GB).tokenNanos()).isEqualTo(200 * MILLI);
    assertThat(speeds.expected(4 * HOUR_MILLIS, "a", 4 * GB).tokenNanos()).isEqualTo(100 * MILLI);
    assertThat(speeds.expected(-1_000 * HOUR_MILLIS, "a", 4 * GB).tokenNanos())
        .isEqualTo(Forecast.ASSUMED_TOKEN_NANOS);
    assertThat(speeds.expected(Long.MAX_VALUE, "a", 4 * GB).tokenNanos())
        .isEqualTo(Forecast.ASSUMED_TOKEN_NANOS);
  }
}
