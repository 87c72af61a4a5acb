// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import static io.rhizome.node.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import com.google.protobuf.ByteString;
import io.rhizome.node.Patience;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.pipelines.sources.SourceInput;
import io.rhizome.node.pipelines.steps.StepResult;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PipelineRunTest {
  private static final String NOT_RUN = "no step may run";
  private static final Map<String, Reason> REASONS =
      Map.of(
          "the payload is not JSON",
          Reason.NOT_A_READING,
          "the payload has no field 'rms'",
          Reason.NOT_A_READING,
          "the payload lacks the field 'peak'",
          Reason.INCOMPLETE_READING);
  private static final StepResult RESULT =
      new StepResult(
          true,
          List.of(),
          JsonNodeFactory.instance.objectNode(),
          StepResult.Escalated.NONE,
          "",
          0,
          false,
          List.of("m:1"),
          ModelInferResponse.getDefaultInstance());

  private final BlockingQueue<CompletableFuture<StepResult>> calls = new LinkedBlockingQueue<>();
  private final List<String> acknowledged = new CopyOnWriteArrayList<>();
  private final RecentResults recent = new RecentResults(NodeRuntime.system(), new FrameStore(0));
  private final PipelineStats stats = new PipelineStats(0);

  private PipelineRun start(String source) throws IOException {
    PipelineSpec spec =
        PipelineSpec.read(
            "p", new YAMLMapper().readTree("{steps: [{model: m}], source: %s}".formatted(source)));
    ResultPublisher publisher =
        new ResultPublisher("p", "node", Objects.requireNonNull(spec.source()), List.of(), recent);
    DeviceHealth health = new DeviceHealth(spec.source());
    return new PipelineRun(
        spec,
        input -> {
          CompletableFuture<StepResult> call = new CompletableFuture<>();
          calls.add(call);
          return call;
        },
        publisher,
        health,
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

  private void send(PipelineRun run, String topic, String payload, String error)
      throws InterruptedException {
    String id = "m" + acknowledged.size();
    run.offer(
        new SourceInput(
            id, topic, ByteString.copyFromUtf8(payload), 0, 0, () -> acknowledged.add(id)));
    if (error.isEmpty()) {
      nextCall().complete(RESULT);
    } else if (!error.equals(NOT_RUN)) {
      nextCall().completeExceptionally(new MalformedException(REASONS.get(error), error, null));
    }
    await().until(() -> acknowledged.contains(id));
  }

  /** Returns the topic and the event of each recent result. */
  private List<String> events() throws IOException {
    List<String> events = new ArrayList<>();
    for (String text : recent.after("").getResultsList()) {
      JsonNode result = new YAMLMapper().readTree(text);
      events.add((result.path("topic").asText() + " " + result.path("event").asText()).strip());
    }
    return events;
  }

  @Test
  void aBrokenSensorIsOneEventAndOtherDevicesAreNoFailure() throws Exception {
    try (PipelineRun run = start("{mqtt: 'mqtt://broker', topic: '#', include: [serial]}")) {
      for (int i = 0; i < 3; i++) {
        send(run, "bridge", "online", "the payload is not JSON");
      }
      send(run, "door", "{}", "the payload lacks the field 'peak'");
      send(run, "a", "{}", "");
      send(run, "b", "{}", "");
      for (int i = 0; i < 3; i++) {
        send(run, "b", "{\"serial\":7}", "the payload has no field 'rms'");
      }
      assertThat(stats.stepFault()).isEmpty();
      send(run, "b", "{}", "");
      send(run, "out", recent.after("").getResults(0), NOT_RUN);

      assertThat(events()).containsExactly("door", "a", "b", "b failing", "b", "b", "b recovered");
      assertThat(recent.after("").getResults(3)).contains("\"payload\":{\"serial\":7}");
      assertThat(stats.info().getInputsMap()).containsEntry("ignored", 4L);
    }
  }

  @Test
  void aSilentSensorIsAnEventUnlessItWasRemoved() throws Exception {
    try (PipelineRun run = start("{mqtt: 'mqtt://broker', topic: '+', expectEvery: 5s}")) {
      send(run, "a", "{}", "");
      send(run, "gone", "{}", "");
      send(run, "gone", "", NOT_RUN);
      run.onListened(TimeUnit.SECONDS.toNanos(11));
      await().until(() -> events().contains("a silent"));
      send(run, "a", "{}", "");

      assertThat(events()).containsExactly("a", "gone", "a silent", "a recovered");
    }
  }

  @Test
  void aDeadCameraIsOneEventAfterItsLastFrame() throws Exception {
    try (PipelineRun run = start("{rtsp: 'rtsp://camera/1'}")) {
      run.offer(input("last"));
      run.onSourceFailed("no frame came for 5 s");
      nextCall().complete(RESULT);
      await().until(() -> events().contains("down"));
      run.onSourceFailed("connection refused");
      send(run, "", "", "");

      assertThat(events()).containsExactly("", "down", "recovered");
    }
  }

  @Test
  void framesThatAreDroppedBeforeTheFirstResultAreNoOverload() {
    for (int i = 0; i < 10; i++) {
      stats.count(PipelineStats.Outcome.DROPPED);
    }
    stats.onResult(RESULT, 0);
    stats.onRound(TimeUnit.SECONDS.toNanos(1));

    assertThat(stats.droppedShare()).isZero();
  }
}
