// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.translate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The scale of an engine's ranking scores. JSON here has single quotes. */
class RankingResponseTest {
  private final AtomicBoolean givesLogits = new AtomicBoolean();

  @Test
  void scoresFromZeroToOneStayUnlessTheClientAsksForLogits() {
    assertThat(convert(0.75, false)).isEqualTo(0.75);
    assertThat(convert(0.75, true)).isCloseTo(Math.log(3), within(1e-6));
  }

  @Test
  void oneLogitShowsTheScaleOfAllLaterAnswers() {
    assertThat(convert(-Math.log(3), false)).isCloseTo(0.25, within(1e-6));
    assertThat(convert(0, false)).isEqualTo(0.5);
    assertThat(convert(0.75, true)).isEqualTo(0.75);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'raw_scores':true",
        "'raw_scores':1",
        "'use_activation':'false'",
        "'activation':false",
        "'softmax':false"
      })
  void findsEachFieldThatWouldMakeAnEngineGiveLogits(String field) {
    assertThat(Fields.Survey.of(json("{'query':'q'," + field + "}")).asksForScale()).isTrue();
  }

  @Test
  void takesNoTextForSuchAField() {
    byte[] body = json("{'query':'softmax','documents':['activation'],'normalize':null}");

    assertThat(Fields.Survey.of(body).asksForScale()).isFalse();
  }

  private double convert(double score, boolean raw) {
    byte[] answer =
        new RankingResponse(raw, givesLogits)
            .convert(json("{'results':[{'index':0,'relevance_score':" + score + "}]}"));
    return Fields.parse(new String(answer, UTF_8)).at("/results/0/relevance_score").asDouble(-9);
  }

  private static byte[] json(String singleQuoted) {
    return singleQuoted.replace('\'', '"').getBytes(UTF_8);
  }
}
