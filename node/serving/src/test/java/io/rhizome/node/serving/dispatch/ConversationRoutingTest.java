// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import static io.rhizome.node.serving.dispatch.ServingFixture.A;
import static io.rhizome.node.serving.dispatch.ServingFixture.B;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.prompts.CacheReport;
import io.rhizome.scheduler.prompts.Prompt;
import io.rhizome.scheduler.routers.FirstToken;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConversationRoutingTest {
  private static final int BYTES = 2_048;
  private static final Prompt PROMPT = Prompt.of(BYTES, IntStream.range(0, 32).boxed().toList());
  private static final Load FAST = new Load(0, 1, 0, 400_000_000);
  private static final Load SLOW = new Load(0, 1, 0, 500_000_000);

  private final ServingFixture mesh = new ServingFixture(null, 1 << 20);

  @BeforeEach
  void routeByFirstToken() {
    mesh.routing.chooses(new FirstToken());
  }

  private Forwarder.LoadAnswer probeOf(NodeId peer) {
    return mesh.answers.get(mesh.asked.lastIndexOf(peer));
  }

  @Test
  void asksTheHoldersAndGoesToTheOneWithTheCache() {
    mesh.attaches(A);
    mesh.attaches(B);
    mesh.stream(List.of(), Long.MAX_VALUE, PROMPT);
    assertThat(probeOf(B).prompt()).isSameAs(PROMPT);

    probeOf(A).onCache(new CacheReport(0, BYTES), FAST);
    probeOf(A).onLoad(FAST, null);
    probeOf(B).onCache(new CacheReport(BYTES / 2, BYTES), SLOW);
    probeOf(B).onLoad(SLOW, null);

    assertThat(mesh.streamed).extracting(sent -> sent.to).containsExactly(B);
    assertThat(mesh.streamed.get(0).result.prompt()).isSameAs(PROMPT);
  }

  @Test
  void staysWithAHolderThatCannotAnswerAboutItsCache() {
    mesh.attaches(A);
    mesh.attaches(B);
    mesh.stream(List.of(), Long.MAX_VALUE, PROMPT);
    probeOf(A).onLoad(SLOW, null);
    probeOf(B).onLoad(FAST, null);
    mesh.streamed.get(0).result.onHead(200, Map.of());
    mesh.streamed.get(0).result.onCompleted(null);

    mesh.stream(List.of(), Long.MAX_VALUE, PROMPT);
    probeOf(A).onLoad(FAST, null);
    probeOf(B).onLoad(SLOW, null);

    assertThat(mesh.streamed).extracting(sent -> sent.to).containsExactly(B, B);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "data: {\"usage\":{\"prompt_tokens\":500,\"prompt_tokens_details\":{\"cached_tokens\":0}}}\n\n",
        "{\"usage\":{\"input_tokens\":500,\"input_tokens_details\":{\"cached_tokens\":0}}}",
        "data: {\"message\":{\"usage\":{\"input_tokens\":500,\"cache_read_input_tokens\":0}}}\n\n"
      })
  void expectsLessOfAnEngineThatReportsAMiss(String answer) {
    mesh.attaches(A);
    mesh.engines.models.addAll(mesh.membership().member(A).orElseThrow().state().models());
    mesh.passTime(Duration.ofMillis(10));

    serveHere("{}");
    serveHere("{\"usage\":{\"prompt_tokens\":500}}");
    assertThat(mesh.serving.cached("digits", PROMPT).cachedBytes()).isEqualTo(BYTES);

    serveHere(answer);
    assertThat(mesh.serving.cached("digits", PROMPT).cachedBytes()).isLessThan(BYTES);
  }

  private void serveHere(String answer) {
    mesh.stream(List.of(B), Long.MAX_VALUE, PROMPT).call.request(1);
    ResponseListener engine = mesh.engines.calls.get(mesh.engines.calls.size() - 1).reply;
    engine.onHead(200, Map.of());
    engine.onChunk(answer.getBytes(UTF_8));
    engine.onCompleted();
  }
}
