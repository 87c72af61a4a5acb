// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import static io.rhizome.node.serving.dispatch.ServingFixture.A;
import static io.rhizome.node.serving.dispatch.ServingFixture.B;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Member.Status;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.node.protocol.HopReport.Outcome;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.serving.dispatch.stats.ModelCounters;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Request;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StreamingTest {
  private final ServingFixture mesh = new ServingFixture();

  @BeforeEach
  void attachAnEngine() {
    mesh.engines.models.add(
        new Residency("digits", 1, ServingFixture.MODEL.toString(), Residency.State.READY));
    mesh.passTime(Duration.ofMillis(10));
  }

  private static byte[] text(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  @Test
  void passesAnEnginesAnswerOnAsItComes() {
    StreamClient client = mesh.stream();
    client.call.request(3);
    FakeEngines.Call engine = mesh.engines.calls.get(0);
    assertThat(engine.model).isEqualTo("digits");
    assertThat(engine.request).isSameAs(ServingFixture.CHAT);
    assertThat(engine.requested).isEqualTo(3);

    engine.reply.onHead(200, Map.of("content-type", "text/event-stream"));
    engine.reply.onChunk(text("a\n\n"));
    engine.reply.onChunk(text("b\n\n"));
    assertThat(client.told).containsExactly("200", "a\n\n", "b\n\n");
    assertThat(client.headers)
        .containsEntry("content-type", "text/event-stream")
        .containsEntry("rhizome-served-by", "self")
        .containsEntry("rhizome-path", "self");
    engine.reply.onCompleted();

    assertThat(client.told).containsExactly("200", "a\n\n", "b\n\n", "completed");
    assertThat(mesh.serving.counters().served()).isEqualTo(1);
    assertThat(mesh.pendingTimers()).isZero();
    assertThat(mesh.serving.inFlightBytes().held()).isZero();
  }

  @Test
  void keepsARequestFromAnEngineAtASiteThatPolicyExcludes() {
    mesh.routing.avoids("lab");
    mesh.stream();
    Requester requester = mesh.engines.calls.get(0).requester;

    assertThat(requester.checkSite("plant")).isEmpty();
    assertThat(requester.checkSite("lab").orElseThrow()).contains("minSecurityLevel");
    assertThat(requester.checkSite("").orElseThrow()).contains("minSecurityLevel");
  }

  @Test
  void loadsTheOnlyCopyOfALanguageModelAlthoughTheGpuHasOtherWork() {
    mesh.engines.models.clear();
    mesh.holdsHere(1);
    mesh.passTime(Duration.ofMillis(10));
    mesh.evictsUnseen();
    mesh.engines.yieldsGpu = true;

    assertThat(mesh.stream().told).isEmpty();
    assertThat(mesh.loads).hasSize(1);
  }

  @Test
  void stopsTheEngineWhenTheClientLeaves() {
    StreamClient client = mesh.stream();
    FakeEngines.Call engine = mesh.engines.calls.get(0);
    engine.reply.onHead(200, Map.of());

    client.call.cancel();

    assertThat(engine.cancelled).isTrue();
    engine.reply.onFailed(new ServingError(ErrorCode.CANCELLED, "closed"));
    assertThat(client.told).containsExactly("200", "failed");
    assertThat(client.error().code()).isEqualTo(ErrorCode.CANCELLED);
  }

  @Test
  void timesOutOnlyIfTheEngineIsIdleForTooLong() {
    StreamClient client = mesh.stream();
    client.call.request(100);
    FakeEngines.Call engine = mesh.engines.calls.get(0);
    engine.reply.onHead(200, Map.of());
    for (int i = 0; i < 3; i++) {
      mesh.passTime(ServingFixture.STREAM_IDLE.minusSeconds(1));
      engine.reply.onChunk(text("."));
    }
    assertThat(client.told).containsExactly("200", ".", ".", ".");

    mesh.passTime(ServingFixture.STREAM_IDLE);

    assertThat(client.error())
        .isEqualTo(
            new ServingError(ErrorCode.DEADLINE_EXCEEDED, "the engine sent nothing for 600 s")
                .because(Set.of(Reason.ENGINE_SILENT)));
    assertThat(engine.cancelled).isTrue();
  }

  @Test
  void endsAtTheDeadlineThatTheClientSet() {
    StreamClient client = mesh.stream(List.of(), mesh.now() + Duration.ofSeconds(2).toNanos());
    mesh.engines.calls.get(0).reply.onHead(200, Map.of());

    mesh.passTime(Duration.ofSeconds(2));

    assertThat(client.error().code()).isEqualTo(ErrorCode.DEADLINE_EXCEEDED);
    assertThat(mesh.engines.calls.get(0).cancelled).isTrue();
  }

  @Test
  void sendsTheRequestToTheNodeWhoseEngineHasTheModel() {
    ServingFixture others = new ServingFixture();
    others.holds(A, Status.ALIVE, 1);
    StreamClient client = others.stream();
    client.call.request(2);

    ServingFixture.Streamed sent = others.streamed.get(0);
    assertThat(sent.to).isEqualTo(A);
    assertThat(sent.request).isSameAs(ServingFixture.CHAT);
    assertThat(sent.hop.model()).isEqualTo("digits");
    assertThat(sent.hop.tenant()).isEqualTo("acme");
    assertThat(sent.requested).isEqualTo(2);
    sent.result.onHead(200, Map.of("rhizome-served-by", "a"));
    sent.result.onChunk(text("x"));
    assertThat(outstandingStreams(others)).isEqualTo(1);
    assertThat(node(others, A).outstanding()).isZero();
    sent.result.onCompleted(report(Outcome.ANSWERED));

    assertThat(client.told).containsExactly("200", "x", "completed");
    assertThat(client.headers).containsEntry("rhizome-served-by", "a");
    assertThat(outstandingStreams(others)).isZero();
    assertThat(others.serving.counters().forwarded()).isEqualTo(1);
    assertThat(others.pendingTimers()).isZero();
  }

  @Test
  void countsAFailedAttemptAsQueueTimeAndTheHopAsNetwork() {
    mesh.holds(A, Status.ALIVE, 1);
    long startNanos = mesh.now();
    StreamClient client = streamWithUnansweredProbes(mesh);
    mesh.passTime(Duration.ofMillis(3));
    mesh.engines.calls.get(0).reply.onFailed(failure(ErrorCode.OVERLOADED));
    long waitedNanos = mesh.now() - startNanos;
    mesh.passTime(Duration.ofMillis(9));
    mesh.streamed.get(0).result.onHead(200, RequestTiming.ofModel(7_000_000).addTo(Map.of()));

    assertThat(RequestTiming.in(client.headers))
        .isEqualTo(new RequestTiming(2_000_000, waitedNanos, 0, 7_000_000));
  }

  @Test
  void triesAnotherHolderUntilAnAnswerBegins() {
    mesh.holds(A, Status.ALIVE, 1);
    mesh.holds(B, Status.ALIVE, 1);
    StreamClient client = streamWithUnansweredProbes(mesh);
    client.call.request(5);
    mesh.engines.calls.get(0).reply.onFailed(failure(ErrorCode.OVERLOADED));
    mesh.streamed.get(0).result.onBroken("connection reset", true);

    ServingFixture.Streamed last = mesh.streamed.get(1);
    assertThat(last.requested).isEqualTo(5);
    last.result.onHead(200, Map.of());
    last.result.onChunk(text("x"));
    last.result.onCompleted(report(Outcome.ANSWERED));

    assertThat(client.told).containsExactly("200", "x", "completed");
    assertThat(mesh.serving.counters().retries()).isEqualTo(2);
  }

  @Test
  void tellsTheClientIfNoEngineCanTakeTheRequest() {
    mesh.holds(A, Status.ALIVE, 1);
    ServingError denialReason =
        new ServingError(ErrorCode.UNSUITABLE, "its context has 100 tokens");
    StreamClient client = streamWithUnansweredProbes(mesh);
    mesh.engines.calls.get(0).reply.onFailed(failure(ErrorCode.UNSUITABLE));
    mesh.streamed.get(0).result.onFailure(denialReason, report(Outcome.REFUSED));

    assertThat(client.error()).isEqualTo(denialReason);

    StreamClient other = streamWithUnansweredProbes(mesh);
    mesh.engines.calls.get(1).reply.onFailed(failure(ErrorCode.UNSUITABLE));
    mesh.streamed.get(1).result.onBroken("connection reset", false);

    assertThat(other.error().code()).isEqualTo(ErrorCode.UNAVAILABLE);
  }

  @Test
  void insistsTwiceAtMostOnAnEngineThatDeclinesWithAResponse() {
    ErrorResponse tooLong = new ErrorResponse(400, Map.of(), text("too long"));
    StreamClient client = streamWithUnansweredProbes(mesh);
    for (int round = 0; round < 3; round++) {
      assertThat(mesh.engines.calls.get(round).request.insists()).isEqualTo(round > 0);
      assertThat(mesh.engines.calls.get(round).request.insistsFully()).isEqualTo(round > 1);
      mesh.engines
          .calls
          .get(round)
          .reply
          .onFailed(ServingError.engineDeclined("e", "m", "").with(tooLong));
    }

    assertThat(client.error().response()).isSameAs(tooLong);
  }

  @Test
  void insistsIfAllNodesDeclineAndThenPassesOnTheEnginesError() {
    mesh.holds(A, Status.ALIVE, 1);
    ServingError declined = ServingError.engineDeclined("e", "m", "too long");
    ErrorResponse tooLong = new ErrorResponse(400, Map.of(), text("too long"));
    ErrorResponse noPath = new ErrorResponse(404, Map.of(), text("no such path"));
    StreamClient client = streamWithUnansweredProbes(mesh);
    mesh.engines.calls.get(0).reply.onFailed(declined);
    mesh.streamed
        .get(0)
        .result
        .onFailure(
            new ServingError(ErrorCode.UNSUITABLE, declined.message()).because(declined.reasons()),
            report(Outcome.REFUSED));

    assertThat(mesh.engines.calls.get(1).request.insists()).isTrue();
    mesh.engines
        .calls
        .get(1)
        .reply
        .onFailed(new ServingError(ErrorCode.UNSUITABLE, "e", 0, tooLong));
    mesh.streamed
        .get(1)
        .result
        .onFailure(
            new ServingError(ErrorCode.UNAVAILABLE, "e", 0, noPath), report(Outcome.REFUSED));

    assertThat(client.error().response()).isSameAs(tooLong);
  }

  @Test
  void failsAtOnceWhenAnAnswerBreaksOff() {
    mesh.holds(A, Status.ALIVE, 1);
    StreamClient client = streamWithUnansweredProbes(mesh);
    client.call.request(5);
    FakeEngines.Call engine = mesh.engines.calls.get(0);
    engine.reply.onHead(200, Map.of());
    engine.reply.onChunk(text("x"));

    engine.reply.onFailed(failure(ErrorCode.MAY_HAVE_RUN));

    assertThat(client.told).containsExactly("200", "x", "failed");
    assertThat(client.error().code()).isEqualTo(ErrorCode.MAY_HAVE_RUN);
    assertThat(client.error().message())
        .isEqualTo("model 'digits': the answer broke off (self stopped answering: engine e)");
    assertThat(mesh.streamed).isEmpty();
    assertThat(mesh.pendingTimers()).isZero();
  }

  @Test
  void limitsATenantsRequestsThatWaitForEngines() {
    ServingFixture roomy = new ServingFixture(null, 1 << 30);
    roomy.attaches(A);
    StreamClient first = roomy.stream();
    for (int i = 1; i < WaitingStreams.MAX_OF_SHARE; i++) {
      roomy.stream();
    }
    ServingError refused = roomy.stream().error();
    assertThat(refused.code()).isEqualTo(ErrorCode.OVERLOADED);
    assertThat(refused.message())
        .isEqualTo("tenant 'acme' has as many requests waiting for engines as this node takes");
    assertThat(refused.retryNanos()).as("a hint with jitter").isBetween(100_000_001L, 151_000_000L);

    roomy.streamed.get(0).result.onHead(200, Map.of());

    assertThat(first.told).containsExactly("200");
    assertThat(roomy.stream().told).isEmpty();
  }

  @Test
  void learnsTheLoadOfEnginesApartFromThatOfNodes() {
    ServingFixture others = new ServingFixture();
    others.attaches(A);
    others.attaches(B);
    streamWithUnansweredProbes(others);
    ServingFixture.Streamed first = others.streamed.get(0);
    long second = Duration.ofSeconds(1).toNanos();
    first.result.onHead(200, Map.of());
    first.result.onCompleted(new HopReport(Outcome.ANSWERED, 9, 1, 9 * second, second, 0, 0));

    streamWithUnansweredProbes(others);

    assertThat(others.streamed.get(1).to).isNotEqualTo(first.to);
    assertThat(node(others, first.to).load()).isEqualTo(Load.UNKNOWN);
  }

  @Test
  void routesByTheLoadThatHoldersReportForThisRequest() {
    ServingFixture entry = new ServingFixture();
    entry.attaches(A);
    entry.attaches(B);
    entry.stream();
    assertThat(entry.streamed).isEmpty();
    entry
        .answers
        .get(entry.asked.lastIndexOf(A))
        .onLoad(new Load(9, 1, 9_000_000_000L, 1_000_000), null);
    entry.answers.get(entry.asked.lastIndexOf(B)).onLoad(new Load(0, 1, 0, 2_000_000), null);
    assertThat(entry.streamed).extracting(sent -> sent.to).containsExactly(B);
  }

  @Test
  void countsErrorResponsesAndBrokenAnswersAsFailuresOfTheModel() {
    mesh.stream();
    mesh.engines.calls.get(0).reply.onHead(400, Map.of());
    mesh.engines.calls.get(0).reply.onCompleted();
    mesh.stream();
    mesh.engines.calls.get(1).reply.onFailed(failure(ErrorCode.MAY_HAVE_RUN));

    ModelCounters counters = mesh.serving.counters().model("digits", 1);
    assertThat(counters.succeeded()).isZero();
    assertThat(counters.failed(ModelCounters.Reason.OTHER)).isEqualTo(1);
    assertThat(counters.failed(ModelCounters.Reason.BACKEND)).isEqualTo(1);
  }

  @Test
  void sendsNothingForAClientThatLeavesDuringTheProbes() {
    mesh.holds(A, Status.ALIVE, 1);
    mesh.stream().call.cancel();
    mesh.passTime(Duration.ofSeconds(1));
    assertThat(mesh.engines.calls).isEmpty();
    assertThat(mesh.streamed).isEmpty();
  }

  private static StreamClient streamWithUnansweredProbes(ServingFixture entry) {
    StreamClient client = entry.stream();
    entry.passTime(Duration.ofMillis(20));
    return client;
  }

  private static ServingError failure(ErrorCode kind) {
    return new ServingError(kind, "engine e");
  }

  private static HopReport report(Outcome outcome) {
    return new HopReport(outcome, 0, 8, 0, 1_000, 1_000, 0);
  }

  private static int outstandingStreams(ServingFixture mesh) {
    return mesh.serving
        .context()
        .domains()
        .of("digits")
        .view(mesh.now(), Request.entering("digits", 0, 0))
        .node(A)
        .orElseThrow()
        .outstanding();
  }

  private static NodeView node(ServingFixture mesh, NodeId id) {
    return mesh.view.current(mesh.now()).node(id).orElseThrow();
  }
}
