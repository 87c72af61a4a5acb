// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.serving.engine.EngineRequest;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ProgressWatchTest {
  private static final long SECOND = 1_000_000_000L;
  private static final SilentWork CHAT = work("/api/chat", "{}");

  private final ProgressWatch watch = new ProgressWatch();

  private static SilentWork work(String path, String body) {
    byte[] bytes = body.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
    return new SilentWork(new EngineRequest("POST", path, Map.of(), bytes));
  }

  /** Returns the second at which a silence from time 0 counts as a hang; -1 if not in an hour. */
  private static int stuckAt(ProgressWatch watch, boolean loading, SilentWork... running) {
    for (int second = 0; second < 3_600; second++) {
      if (watch.needsReview(second * SECOND)) {
        watch.review(second * SECOND, List.of(running), loading);
      }
      if (watch.isStuck()) {
        return second;
      }
    }
    return -1;
  }

  private static int stuckAt(String path, String body) {
    return stuckAt(new ProgressWatch(), false, work(path, body));
  }

  @Test
  void allowsForPrefillsLoadsAndAnswersThatComeWhole() {
    assertThat(stuckAt("/api/chat", "{}")).isEqualTo(91);
    assertThat(
            stuckAt(
                "/v1/completions", "{'stream':true,'prompt':'%s'}".formatted("a".repeat(8_000))))
        .isEqualTo(291);
    assertThat(stuckAt(watch, true, CHAT)).isEqualTo(391);
    assertThat(stuckAt("/v1/embeddings", "{}")).isEqualTo(91);
    assertThat(stuckAt("/v1/completions", "{'max_tokens':100}")).isEqualTo(191);
    assertThat(stuckAt("/api/chat", "{'options':{'num_predict':9},'stream':false}")).isEqualTo(101);
  }

  @Test
  void neverJudgesWorkWithoutAKnownEnd() {
    assertThat(stuckAt("/v1/chat/completions", "{'messages':[{'stream':true}]}")).isNegative();
    assertThat(stuckAt("/api/chat", "{'tools':[{}]}")).isNegative();
    assertThat(stuckAt("/v1/audio/speech", "{'stream':true}")).isNegative();
    assertThat(stuckAt(watch, false)).describedAs("an idle engine").isNegative();
  }

  @Test
  void expectsMoreOfAnEngineThatWasMeasuredAsFast() {
    SilentWork large = work("/api/chat", "{'system':'%s'}".formatted("a".repeat(8_000)));
    watch.onMeasured(large, SECOND);

    assertThat(stuckAt(watch, false, large)).isEqualTo(107);
  }

  @Test
  void findsAHangByItsOwnTestsIfClientsGiveUpEarly() {
    watch.onCancelled(4 * SECOND, CHAT);
    assertThat(watch.startTest(4 * SECOND)).isFalse();

    watch.onCancelled(30 * SECOND, CHAT);
    assertThat(watch.startTest(30 * SECOND)).isTrue();
    assertThat(watch.startTest(40 * SECOND)).isFalse();
    assertThat(watch.lateNanos(40 * SECOND, false, 0)).isEqualTo(10 * SECOND);
    assertThat(stuckAt(watch, false)).isEqualTo(120);
  }

  @Test
  void endsWithAnAnsweredTestAndIsThenMorePatient() {
    assertThat(stuckAt(watch, false, CHAT)).isEqualTo(91);
    assertThat(watch.startTest(91 * SECOND)).isTrue();
    watch.onTest(92 * SECOND, true);

    assertThat(watch.lateNanos(93 * SECOND, false, 0)).isZero();
    assertThat(stuckAt(watch, false, CHAT)).isEqualTo(92 + 181);
  }
}
