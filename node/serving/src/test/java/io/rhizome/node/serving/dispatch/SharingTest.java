// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import static io.rhizome.node.serving.dispatch.ServingFixture.A;
import static io.rhizome.node.serving.dispatch.ServingFixture.B;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.rhizome.gossip.Member;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.RequestLimits;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.policy.routing.RouteLimits;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.RequestHead;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.dispatch.share.EmbeddingRows;
import io.rhizome.node.serving.dispatch.share.Rows;
import io.rhizome.node.serving.dispatch.share.RowsResponse;
import io.rhizome.node.serving.dispatch.tensors.InferenceCodec;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.share.SharePlan;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SharingTest {
  private static final List<String> TEXTS =
      IntStream.range(0, 40).mapToObj(i -> i + " é".repeat(200)).toList();
  private static final List<TensorSpec> SPECS = List.of(TensorSpec.parse("text:BYTES[-1]"));
  private static final Manifest PLAIN =
      new Manifest(
          "digits",
          1,
          "echo",
          List.of(),
          List.of(TensorSpec.parse("x:FP32[-1,1,8,8]")),
          List.of(TensorSpec.parse("y:FP32[-1]")),
          new TreeMap<>());
  private static final ObjectMapper JSON = new ObjectMapper();

  private final ServingFixture mesh = new ServingFixture(null, 1 << 30);
  private final Manifest model =
      new Manifest(
          "digits",
          1,
          "echo",
          List.of(),
          PLAIN.inputs(),
          PLAIN.outputs(),
          new TreeMap<>(),
          List.of(),
          List.of(),
          new TaskSpec("feature-extraction", SPECS, SPECS));

  @BeforeEach
  void holdTheModelAtTwoPeers() {
    mesh.manifest = CompletableFuture.completedFuture(model);
    mesh.holds(A, Member.Status.ALIVE, 1);
    mesh.holds(B, Member.Status.ALIVE, 1);
  }

  private static ModelInferRequest request(List<String> texts) {
    return ModelInferRequest.newBuilder()
        .setModelName("digits")
        .setId("mine")
        .addInputs(
            ModelInferRequest.InferInputTensor.newBuilder()
                .setName("text")
                .setDatatype("BYTES")
                .addShape(texts.size()))
        .addRawInputContents(
            ByteString.copyFrom(
                ByteStrings.ofTexts("text", List.of((long) texts.size()), texts).data()))
        .build();
  }

  private ServingFixture.Client send(List<String> texts) {
    return mesh.request(List.of(), Duration.ofSeconds(30), request(texts).toByteArray());
  }

  /** Answers with the texts themselves, and says that text 33 was cut. */
  private void echo(ServingFixture.Forwarded part) throws Exception {
    InferenceCodec.Decoded asked = InferenceCodec.decode(part.message());
    int cut = ByteStrings.texts(asked.inputs().get(0)).indexOf(TEXTS.get(33));
    ModelInferResponse answer =
        InferenceCodec.encode(
            model,
            asked.id(),
            asked.inputs(),
            cut < 0 ? List.of() : List.of(cut),
            cut < 0 ? 0 : 16,
            mesh.view.nameOf(part.to()),
            "");
    mesh.passTime(Duration.ofMillis(20));
    part.result().onAnswer(RawMessages.stream(answer.toByteArray()), null);
  }

  private void assertThatTheWholeWasSentLast() {
    assertThat(mesh.sent.get(mesh.sent.size() - 1).message())
        .isEqualTo(request(TEXTS).toByteArray());
  }

  @Test
  void joinsThePartsIntoOneAnswerThatCountsOnce() throws Exception {
    ServingFixture.Client client = send(TEXTS);
    for (int i = 0; !client.ended(); i++) {
      echo(mesh.sent.get(i));
    }

    ModelInferResponse answer = client.response();
    assertThat(answer.getId()).isEqualTo("mine");
    assertThat(answer.getOutputs(0).getShapeList()).containsExactly(40L);
    assertThat(answer.getRawOutputContents(0)).isEqualTo(request(TEXTS).getRawInputContents(0));
    assertThat(Truncation.of(answer)).containsExactly(33);
    assertThat(Truncation.tokenLimit(answer)).isEqualTo(16);
    assertThat(answer.getParametersOrThrow(InferenceCodec.SERVED_BY).getStringParam())
        .isIn("a,b", "b,a");
    assertThat(mesh.sent)
        .allMatch(part -> part.hop().version() == 1 && part.hop().tenant().equals("acme"));
    assertThat(mesh.serving.counters().forwarded()).isEqualTo(1);
    assertThat(mesh.serving.inFlightBytes().held()).isZero();
    assertThat(mesh.pendingTimers()).isZero();
  }

  @Test
  void aLostPartRunsElsewhereAndIsNoFailedRequest() throws Exception {
    ServingFixture.Client client = send(TEXTS);
    for (int i = 0; !client.ended(); i++) {
      ServingFixture.Forwarded part = mesh.sent.get(i);
      if (part.to().equals(A)) {
        part.result().onBroken("reset", true);
      } else {
        echo(part);
      }
    }

    assertThat(client.response().getRawOutputContents(0))
        .isEqualTo(request(TEXTS).getRawInputContents(0));
    assertThat(mesh.sent).allMatch(part -> RequestHead.countRows(part.message()) < 40);
    assertThat(mesh.serving.counters().failed()).isZero();
  }

  @Test
  void keepsItsFinishedPartsWhileAllHoldersAreBrieflyFull() throws Exception {
    ServingFixture.Client client = send(TEXTS);
    for (int i = 0; i < 6; i++) {
      echo(mesh.sent.get(i));
    }
    for (int i = 6; i < 10; i++) {
      mesh.sent.get(i).result().onFailure(new ServingError(ErrorCode.OVERLOADED, "full"), null);
    }
    mesh.passTime(Duration.ofMillis(1_250));
    for (int i = 10; !client.ended(); i++) {
      echo(mesh.sent.get(i));
    }

    assertThat(client.response().getRawOutputContents(0))
        .isEqualTo(request(TEXTS).getRawInputContents(0));
    assertThat(mesh.sent).allMatch(part -> RequestHead.countRows(part.message()) < 40);
  }

  @Test
  void allPartsStopIfTheClientLeaves() {
    send(TEXTS).goesAway();

    assertThat(mesh.sent).hasSize(4).allMatch(part -> part.cancelled().get());
    assertThat(mesh.serving.activeRequests()).isZero();
    assertThat(mesh.pendingTimers()).isZero();
  }

  @Test
  void endsByItsDeadlineIfNoPartReturns() {
    ServingFixture.Client client = send(TEXTS);
    mesh.passTime(Duration.ofSeconds(31));

    assertThat(client.error().code()).isEqualTo(ErrorCode.DEADLINE_EXCEEDED);
    assertThat(mesh.serving.inFlightBytes().held()).isZero();
  }

  @Test
  void aBadRowIsJudgedInTheWholeRequestSoThatItsIndexIsTheClients() {
    ServingFixture.Client client = send(TEXTS);
    mesh.sent.get(2).result().onFailure(new ServingError(ErrorCode.INVALID, "element 0"), null);

    assertThat(client.ended()).isFalse();
    assertThatTheWholeWasSentLast();
  }

  @Test
  void anAnswerBeyondTheLimitDoesNotPassBecauseItIsShared() {
    ServingFixture.Client client = send(TEXTS);
    long rowBytes = RequestLimits.MAX_JOINED_BYTES / TEXTS.size() + 1;
    Tensor row =
        new Tensor("y", Datatype.UINT8, List.of(1L, rowBytes), ByteBuffer.allocate((int) rowBytes));
    ModelInferResponse part = InferenceCodec.encode(model, "", List.of(row), List.of(), 0, "a", "");

    mesh.sent.get(0).result().onAnswer(RawMessages.stream(part.toByteArray()), null);

    assertThat(client.ended()).isFalse();
    assertThatTheWholeWasSentLast();
  }

  @Test
  void aModelWithoutATaskRunsWhole() {
    mesh.manifest = CompletableFuture.completedFuture(PLAIN);
    send(TEXTS);

    assertThat(mesh.sent).hasSize(1);
    assertThatTheWholeWasSentLast();
  }

  @Test
  void aRouteCanKeepARequestWhole() {
    mesh.routing.limits = new RouteLimits(true, Long.MAX_VALUE, 3, true, false, false);
    send(TEXTS);
    mesh.routing.limits = new RouteLimits(false, Long.MAX_VALUE, 3, true, true, false);
    send(TEXTS);
    mesh.routing.limits = new RouteLimits(true, Long.MAX_VALUE, 1, true, true, false);
    send(TEXTS);

    assertThat(mesh.sent).hasSize(3);
  }

  @Test
  void noPartGoesToADearerOrForbiddenPlace() {
    Place near = new Place("", "far", "", "", 4);
    mesh.routing.avoids("open");
    mesh.holdsHere(1);
    for (Place dearer :
        List.of(
            near.withPrice(0.1),
            new Place("", "far", "cloud", "", 4),
            new Place("", "open", "", "", 0))) {
      mesh.routing.places.put(B, dearer);
      send(TEXTS).goesAway();
    }

    assertThat(mesh.sent).extracting(ServingFixture.Forwarded::to).hasSize(6).containsOnly(A);
  }

  @Test
  void aShortRequestRunsWhole() {
    send(List.of("a", "b"));

    assertThat(mesh.sent).hasSize(1);
  }

  @Test
  void aHolderOfAnotherVersionGetsNoPart() {
    mesh.holds(B, Member.Status.ALIVE, 2);
    send(TEXTS);

    assertThat(mesh.sent).hasSize(1);
  }

  @Test
  void waitingRowsCountAsDemandAndUseACopyThatLoadsMeanwhile() {
    List<Double> demand = new ArrayList<>();
    mesh.serving.counters().observeStarts((request, requests) -> demand.add(requests));
    mesh.stores(B, 1);
    send(Collections.nCopies(2_000, TEXTS.get(0)));
    assertThat(demand).containsExactly(4.0, 4.0);

    mesh.holds(B, Member.Status.ALIVE, 1);
    mesh.passTime(Duration.ofMillis(250));
    assertThat(mesh.sent).extracting(ServingFixture.Forwarded::to).containsExactly(A, A, B, B);
  }

  @Test
  void joinsAnEnginesEmbeddingsWithTheClientsIndexesAndTheEnginesDigits() throws Exception {
    byte[] body =
        "{\"model\":\"m\", \"input\": [\"é\\\"\", \"b\" ,\"c\"], \"dimensions\":1}"
            .getBytes(StandardCharsets.UTF_8);
    Rows rows =
        EmbeddingRows.read(new EngineRequest("POST", "/v1/embeddings", Map.of(), body))
            .orElseThrow();
    SortedMap<SharePlan.Part, RowsResponse> answers =
        new TreeMap<>(Comparator.comparingInt(SharePlan.Part::from));
    for (int row = 0; row < 3; row++) {
      JsonNode part = JSON.readTree(rows.part(row, row + 1));
      assertThat(part.path("input")).containsExactly(JSON.readTree(body).path("input").path(row));
      assertThat(part.path("dimensions").asInt()).isEqualTo(1);
      String answer =
          "{'data':[{'embedding':[%d.10e-7],'index':0}],'usage':{'prompt_tokens':2},'created':5}"
              .formatted(row)
              .replace('\'', '"');
      answers.put(
          new SharePlan.Part(A, row, row + 1),
          new RowsResponse(answer.getBytes(StandardCharsets.UTF_8), Map.of(), RequestTiming.ZERO));
    }

    assertThat(
            new String(rows.join(answers, RequestTiming.ZERO).body(), StandardCharsets.UTF_8)
                .replace('"', '\''))
        .isEqualTo(
            "{'data':[{'embedding':[0.10e-7],'index':0},{'embedding':[1.10e-7],'index':1},"
                + "{'embedding':[2.10e-7],'index':2}],'usage':{'prompt_tokens':6},'created':5}");
  }

  @Test
  void aListOfTokensIsOneText() {
    byte[] body = "{\"input\": [1, 2, 3]}".getBytes(StandardCharsets.UTF_8);

    assertThat(EmbeddingRows.read(new EngineRequest("POST", "/v1/embeddings", Map.of(), body)))
        .isEmpty();
  }
}
