// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.steps;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import com.google.protobuf.ByteString;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelInferResponse.InferOutputTensor;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class StepRunTest implements StepRun.Calls {
  private static final String CASCADE =
      "[{model: small, escalate: {model: large, when: {scoreBelow: 0.8}}}]";
  private static final String STREET =
      "[{\"label\":\"person\",\"score\":0.9,\"box\":{\"xmin\":1}},{\"label\":\"car\",\"score\":0.8,\"box\":{\"xmin\":2}},{\"label\":\"person\",\"score\":0.7,\"box\":{\"xmin\":3}}]";

  /** The responses by model and input, as in {@code small:frame}. Other calls fail. */
  private final Map<String, ModelInferResponse> answers = new HashMap<>();

  private final List<String> called = new ArrayList<>();

  @Override
  public CompletableFuture<ModelInferResponse> infer(
      String model, StepInput input, @Nullable Duration limit) {
    String call = model + ":" + ((StepInput.Payload) input).file().toStringUtf8();
    called.add(call);
    return answers.containsKey(call)
        ? CompletableFuture.completedFuture(answers.get(call))
        : CompletableFuture.failedFuture(new RefusedException(ErrorCode.UNAVAILABLE, "no holder"));
  }

  @Override
  public CompletableFuture<StepInput> crop(StepInput image, JsonNode box) {
    return CompletableFuture.completedFuture(payload("box" + box.path("xmin")));
  }

  private static StepInput payload(String text) {
    return new StepInput.Payload(ByteString.copyFromUtf8(text), List.of());
  }

  private void answer(String call, String output, String datatype, long size, ByteString data) {
    answers.put(
        call,
        ModelInferResponse.newBuilder()
            .setModelName(call.split(":", 2)[0])
            .setModelVersion("2")
            .addOutputs(
                InferOutputTensor.newBuilder()
                    .setName(output)
                    .setDatatype(datatype)
                    .addShape(1)
                    .addShape(size))
            .addRawOutputContents(data)
            .build());
  }

  private void answer(String call, String output, String text) {
    answer(call, output, "BYTES", 1, StepInput.element(ByteString.copyFromUtf8(text)));
  }

  private CompletableFuture<StepResult> run(String steps) throws IOException {
    return StepRun.start(
        PipelineSpec.read("p", new YAMLMapper().readTree("{steps: " + steps + "}")).steps(),
        payload("frame"),
        this);
  }

  @Test
  void aSureAnswerStaysAtTheFirstModel() throws Exception {
    answer("small:frame", "classification", "0.800000:7");

    StepResult result = run(CASCADE).join();

    assertThat(result.labels()).containsExactly("7");
    assertThat(result.escalated()).isEqualTo(StepResult.Escalated.NONE);
    assertThat(called).containsExactly("small:frame");
  }

  @Test
  void theSecondModelReplacesADoubtfulAnswer() throws Exception {
    answer("small:frame", "classification", "0.5:1:cat");
    answer("large:frame", "classification", "0.9:2:dog: small");

    StepResult result = run(CASCADE).join();

    assertThat(result.findings()).containsExactly(new Finding("dog: small", 0.9, "large"));
    assertThat(result.first()).isEqualTo(answers.get("large:frame"));
    assertThat(result.escalated()).isEqualTo(StepResult.Escalated.ANSWERED);
  }

  @Test
  void theFirstAnswerStandsAndIsMarkedIfTheSecondModelIsOutOfReach() throws Exception {
    answer("small:frame", "classification", "0.5:1:cat");

    assertThat(run(CASCADE).join().writeTo(JsonNodeFactory.instance.objectNode()).toString())
        .isEqualTo(
            "{\"findings\":[{\"label\":\"cat\",\"score\":0.5,\"model\":\"small\"}],\"escalation\":\"failed\",\"escalationError\":\"no holder\",\"models\":[\"small:2\"]}");
  }

  @Test
  void aFailureOfAStepsOwnModelFailsTheRun() throws Exception {
    assertThat(run(CASCADE)).isCompletedExceptionally();
  }

  @Test
  void aStepRunsOnEachKeptBoxAndFiltersTheBoxes() throws Exception {
    answer("finder:frame", "detections", STREET);
    answer("helmet:box1", "classification", "0.9:0:helmet");
    answer("helmet:box3", "classification", "0.9:1:bare");

    StepResult result =
        run("[{model: finder, keep: {labels: [person]}}, {model: helmet, input: boxes, keep: {labels: [bare]}}]")
            .join();

    assertThat(called).containsExactly("finder:frame", "helmet:box1", "helmet:box3");
    assertThat(result.labels()).containsExactly("person", "person/bare");
    assertThat(result.findings()).extracting(Finding::score).containsExactly(0.7);
  }

  @Test
  void anInputThatAStepFiltersGoesNoFurther() throws Exception {
    answer("finder:frame", "detections", STREET);

    assertThat(
            run("[{model: finder, keep: {labels: [car], scoreAtLeast: 0.85}}, {model: next}]")
                .join()
                .kept())
        .isFalse();
    assertThat(called).containsExactly("finder:frame");
  }

  @Test
  void oneNumberIsAScoreAndSeveralAreClasses() throws Exception {
    answer("one:frame", "anomaly", "INT8", 1, ByteString.copyFrom(new byte[] {-3}));
    answer("many:frame", "logits", "INT8", 3, ByteString.copyFrom(new byte[] {1, 5, 2}));

    assertThat(run("[{model: one}, {model: many}]").join().findings())
        .containsExactly(new Finding("anomaly", -3, "one"), new Finding("1", 5, "many"));
  }

  @Test
  void boxesBeyondTheBoundAreCountedEvenIfTheInputIsFiltered() throws Exception {
    String person = "{\"label\":\"person\",\"score\":0.9,\"box\":{\"xmin\":1}}";
    answer(
        "finder:frame",
        "detections",
        Collections.nCopies(StepRun.MAX_BOXES + 3, person).toString());
    answer("helmet:box1", "classification", "0.9:0:helmet");

    StepResult result =
        run("[{model: finder}, {model: helmet, input: boxes, keep: {labels: [bare]}}]").join();

    assertThat(result.kept()).isFalse();
    assertThat(result.writeTo(JsonNodeFactory.instance.objectNode()).path("skippedBoxes").asInt())
        .isEqualTo(3);
  }
}
