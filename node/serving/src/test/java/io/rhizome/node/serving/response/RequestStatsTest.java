// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.response;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.protocol.RequestTiming;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RequestStatsTest {
  private final RequestStats stats = new RequestStats(100);

  private void answer(RequestStats.Charge charge, int status, String... chunks) {
    stats.setCharge(charge, 50_000);
    stats.readTokens();
    stats.onHead(status, Map.of(ResponseListener.SERVED_BY, "a,b"), RequestTiming.ZERO);
    for (int i = 0; i < chunks.length; i++) {
      stats.onChunk(chunks[i].getBytes(StandardCharsets.UTF_8), 110 + i);
    }
    stats.end(null, 200);
  }

  @Test
  void takesTheCountsThatAnEngineReports() {
    answer(
        RequestStats.Charge.INPUT_AND_OUTPUT,
        200,
        "data: {}\n\n",
        "data: {\"usage\":{\"prompt_tokens\":8,\"completion_tokens\":5,\"prompt_tokens_details\":{\"cached_tokens\":2}}}\n\n");

    assertThat(List.of(stats.inputTokens(), stats.outputTokens())).containsExactly(8L, 5L);
    assertThat(List.of(stats.firstTokenNanos(), stats.outputNanos(), stats.totalNanos()))
        .containsExactly(10L, 1L, 100L);
    assertThat(stats.cachedShare()).hasValue(0.25);
    assertThat(stats.servedBy()).isEqualTo("a");
  }

  @Test
  void countsChunksAsTokensOnlyForGeneratedText() {
    answer(RequestStats.Charge.INPUT_AND_OUTPUT, 200, "{}\n", "{}\n");
    assertThat(stats.outputTokens()).isEqualTo(2);

    stats.setCharge(RequestStats.Charge.INPUT, 7);
    assertThat(List.of(stats.inputTokens(), stats.outputTokens())).containsExactly(7L, 0L);
  }

  @Test
  void chargesNothingForAnEnginesError() {
    answer(RequestStats.Charge.INPUT_AND_OUTPUT, 400, "{}");

    assertThat(stats.isCharged()).isFalse();
  }

  @Test
  void chargesABoundedPromptIfTheClientLeavesBeforeTheResponse() {
    stats.setCharge(RequestStats.Charge.INPUT_AND_OUTPUT, 50_000);
    stats.end(ServingError.noMemory(), 200);
    assertThat(stats.isCharged()).isFalse();

    stats.end(ServingError.cancelled(), 200);
    assertThat(stats.isCharged()).isTrue();
    assertThat(List.of(stats.inputTokens(), stats.outputTokens())).containsExactly(32_768L, 0L);
  }
}
