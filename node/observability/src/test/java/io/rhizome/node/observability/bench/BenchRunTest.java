// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.v1.BenchResult;
import io.rhizome.v1.ModelReport;
import io.rhizome.v1.Report;
import io.rhizome.v1.RequestRecord;
import io.rhizome.v1.RunBenchRequest;
import io.rhizome.v1.RunBenchResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class BenchRunTest {
  private static final long MILLI = 1_000_000;
  private static final ModelMetadataResponse ENGINE = ModelMetadataResponse.getDefaultInstance();

  private final RunBenchRequest.Builder asked =
      RunBenchRequest.newBuilder()
          .setModel("m")
          .setMaxUsers(64)
          .setStepMillis(3_000)
          .setMaxMillis(60_000);
  private final List<Workload.Sample> sent = new ArrayList<>();
  private final List<RunBenchResponse> told = new ArrayList<>();
  private Function<Workload.Sample, String> failureOf = sample -> "";
  private Function<Long, Report> reportsAt = nanos -> Report.getDefaultInstance();
  private long nowNanos;
  private int cancelled;

  /** Each request moves the clock by 100 ms, as a model with one slot would. */
  private BenchRun newRun() {
    BenchRun.Target target =
        (sample, onEnded) -> {
          sent.add(sample);
          nowNanos += 100 * MILLI;
          RequestRecord request =
              RequestRecord.newBuilder()
                  .setFailure(failureOf.apply(sample))
                  .setTotalMicros(100_000)
                  .build();
          onEnded.accept(new BenchRun.Outcome(request, "no such path"));
          return () -> cancelled++;
        };
    OtherClients others =
        new OtherClients(
            "m",
            name -> name.equals("alias") ? "m" : name,
            reportsAt.apply(0L),
            () -> CompletableFuture.completedFuture(reportsAt.apply(nowNanos)),
            0);
    return new BenchRun(asked.build(), target, others, () -> nowNanos);
  }

  private BenchResult run(ModelMetadataResponse model) throws Exception {
    newRun().run(new Workloads(asked.build()).candidates(model), told::add);
    return told.get(told.size() - 1).getResult();
  }

  private static Report overloaded(String model, long requests) {
    return Report.newBuilder()
        .addModels(ModelReport.newBuilder().setModel(model).putFailed("overloaded", requests))
        .build();
  }

  @Test
  void triesTheTasksOfAnEngineInTurnAndNeverRepeatsAMadeText() throws Exception {
    failureOf = sample -> sample.path().equals("/v1/embeddings") ? "" : "invalid";

    assertThat(run(ENGINE).getKnee().getUsers()).isOne();
    assertThat(told.get(0).getWorkload()).startsWith("the embedding of a made text");
    assertThat(sent)
        .map(sample -> new String(sample.body(), StandardCharsets.UTF_8))
        .doesNotHaveDuplicates();
  }

  @Test
  void saysWhyTheModelRefusedAllMadeRequests() {
    failureOf = sample -> "invalid";

    assertThatThrownBy(() -> run(ENGINE))
        .hasMessageContainingAll("a chat", "no such path", "--samples");
  }

  @Test
  void yieldsWithinSecondsOnceRealRequestsAreRejected() throws Exception {
    reportsAt = nanos -> overloaded("other", nanos > 4_000 * MILLI ? 1 : 0);

    assertThat(run(ENGINE).getEnd()).isEqualTo(BenchResult.End.YIELDED);
    assertThat(nowNanos).isLessThan(7_000 * MILLI);
    assertThat(cancelled).isEqualTo(2);
  }

  @Test
  void yieldsOnceMoreRealRequestsFallBackFromTheModel() throws Exception {
    reportsAt =
        nanos ->
            Report.newBuilder()
                .addModels(
                    ModelReport.newBuilder()
                        .setModel("small")
                        .putInPlaceOf("alias", nanos > 4_000 * MILLI ? 2 : 1))
                .build();

    assertThat(run(ENGINE).getEnd()).isEqualTo(BenchResult.End.YIELDED);
    assertThat(nowNanos).isBetween(4_000 * MILLI, 7_000 * MILLI);
  }

  @Test
  void goesOnBesideAnotherModelThatFailedBefore() throws Exception {
    reportsAt = nanos -> overloaded("other", 1 + nanos / MILLI);

    assertThat(run(ENGINE).getEnd()).isEqualTo(BenchResult.End.SATURATED);
  }

  @Test
  void endsAtItsTimeLimitOrWhenItIsCancelled() throws Exception {
    asked.setMaxMillis(4_000);
    assertThat(run(ENGINE).getEnd()).isEqualTo(BenchResult.End.MAX_TIME);
    assertThat(nowNanos).isEqualTo(4_000 * MILLI);

    BenchRun run = newRun();
    run.cancel(Status.CANCELLED);
    assertThatThrownBy(() -> run.run(new Workloads(asked.build()).candidates(ENGINE), told::add))
        .hasMessage("CANCELLED");
  }

  @Test
  void sendsTheUsersBodiesToTheirPathsUnderTheModelsName() throws Exception {
    asked
        .addBodies("{\"model\": \"x\", \"messages\": []}")
        .addBodies("{\"query\": \"q\", \"documents\": []}");
    run(ENGINE);

    assertThat(sent.subList(0, 2))
        .map(Workload.Sample::path)
        .containsExactly("/v1/chat/completions", "/v1/rerank");
    assertThat(sent.get(0).body())
        .asString(StandardCharsets.UTF_8)
        .contains("\"model\":\"m\"", "\"stream\":true");

    asked.addBodies("[]");
    assertThatThrownBy(() -> run(ENGINE))
        .isInstanceOf(MalformedException.class)
        .hasMessageStartingWith("sample 3: ");
  }

  @Test
  void makesTensorsOfTheDeclaredShapes() throws Exception {
    ModelMetadataResponse.Builder model = ModelMetadataResponse.newBuilder();
    model
        .addInputsBuilder()
        .setName("pixels")
        .setDatatype("FP32")
        .addAllShape(List.of(-1L, 8L, 8L));
    model.addInputsBuilder().setName("ids").setDatatype("INT64").addAllShape(List.of(-1L, -1L));
    run(model.build());

    ModelInferRequest request = ModelInferRequest.parseFrom(sent.get(0).body());
    assertThat(request.getInputsList())
        .map(ModelInferRequest.InferInputTensor::getShapeList)
        .containsExactly(List.of(1L, 8L, 8L), List.of(1L, 64L));
    assertThat(request.getRawInputContentsList())
        .map(bytes -> bytes.size())
        .containsExactly(256, 512);
  }
}
