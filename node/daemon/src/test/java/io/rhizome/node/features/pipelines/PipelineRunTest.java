// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.pipelines;

import static io.rhizome.node.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import com.google.protobuf.ByteString;
import io.rhizome.node.Patience;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.core.resources.PipelineSpec;
import io.rhizome.node.features.pipelines.sources.SourceInput;
import io.rhizome.node.features.pipelines.steps.StepResult;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.request.api.RefusedException;
import io.rhizome.node.request.serving.reply.ErrorCode;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PipelineRunTest {
  private static final StepResult RESULT =
      new StepResult(
          true,
          List.of(),
          JsonNodeFactory.instance.objectNode(),
          StepResult.Escalated.NONE,
          "",
          ModelInferResponse.getDefaultInstance());

  private final BlockingQueue<CompletableFuture<StepResult>> calls = new LinkedBlockingQueue<>();
  private final List<String> acknowledged = new CopyOnWriteArrayList<>();
  private final RecentResults recent = new RecentResults(NodeRuntime.system());
  private final PipelineStats stats = new PipelineStats(0);

  private PipelineRun start(String source) throws IOException {
    PipelineSpec spec =
        PipelineSpec.read(
            "p", new YAMLMapper().readTree("{steps: [{model: m}], source: %s}".formatted(source)));
    ResultPublisher publisher =
        new ResultPublisher("p", "node", Objects.requireNonNull(spec.source()), List.of(), recent);
    return new PipelineRun(
        spec,
        input -> {
          CompletableFuture<StepResult> call = new CompletableFuture<>();
          calls.add(call);
          return call;
        },
        publisher,
        stats,
        NodeRuntime.system());
  }

  private SourceInput input(String id) {
    return new SourceInput(id, "", ByteString.EMPTY, 0, 0, () -> acknowledged.add(id));
  }

  private CompletableFuture<StepResult> nextCall() throws InterruptedException {
    return Objects.requireNonNull(calls.poll(Patience.LIMIT_SECONDS, TimeUnit.SECONDS));
  }

  @Test
  void aMessageWaitsOutAnOverloadAndABadOneGetsAnErrorInOrder() throws Exception {
    try (PipelineRun run = start("{mqtt: 'mqtt://broker', topic: t}")) {
      run.offer(input("slow"));
      run.offer(input("bad"));
      CompletableFuture<StepResult> slow = nextCall();
      nextCall().completeExceptionally(new MalformedException("no JSON"));
      slow.completeExceptionally(new RefusedException(ErrorCode.OVERLOADED, "busy"));

      CompletableFuture<StepResult> again = nextCall();
      assertThat(acknowledged).isEmpty();
      again.complete(RESULT);

      await().until(() -> acknowledged.equals(List.of("slow", "bad")));
      assertThat(recent.after("").getResults(1)).contains("\"error\":\"no JSON\"");
    }
  }

  @Test
  void aMessageThatAloneRunsTooLongGetsAnErrorButWaitsOutAnOutage() throws Exception {
    RefusedException late = new RefusedException(ErrorCode.DEADLINE_EXCEEDED, "too late");
    try (PipelineRun run = start("{mqtt: 'mqtt://broker', topic: t}")) {
      run.offer(input("good"));
      nextCall().complete(RESULT);
      run.offer(input("endless"));
      // In an outage, the input that ran before fails too.
      nextCall().completeExceptionally(late);
      nextCall().completeExceptionally(late);

      for (int i = 0; i < PipelineRun.MAX_LONE_FAILURES; i++) {
        nextCall().completeExceptionally(late);
        assertThat(acknowledged).containsExactly("good");
        nextCall().complete(RESULT);
      }

      await().until(() -> acknowledged.contains("endless"));
      assertThat(recent.after("").getResultsList()).hasSize(2);
      assertThat(recent.after("").getResults(1)).contains("\"error\":\"too late\"");
    }
  }

  @Test
  void aCameraDropsTheFramesThatCameDuringARun() throws Exception {
    try (PipelineRun run = start("{rtsp: 'rtsp://camera/1'}")) {
      run.offer(input("1"));
      CompletableFuture<StepResult> first = nextCall();
      for (String id : List.of("2", "3", "4")) {
        run.offer(input(id));
      }
      first.complete(RESULT);
      nextCall().complete(RESULT);

      await().until(() -> acknowledged.equals(List.of("2", "3", "1", "4")));
      assertThat(stats.info().getInputsMap())
          .containsEntry("dropped", 2L)
          .containsEntry("kept", 2L);
    }
  }
}
