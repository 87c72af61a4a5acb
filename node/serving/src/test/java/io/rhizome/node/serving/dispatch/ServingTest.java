// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import static io.rhizome.node.serving.dispatch.ServingFixture.A;
import static io.rhizome.node.serving.dispatch.ServingFixture.B;
import static io.rhizome.node.serving.dispatch.ServingFixture.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Member.Status;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.access.TestPolicy;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.node.protocol.HopReport.Outcome;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.dispatch.stats.ModelCounters;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.ModelRunTimes;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.NodeView.Standing;
import io.rhizome.scheduler.Request;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ServingTest {
  private final ServingFixture mesh = new ServingFixture();

  private static HopReport report(Outcome outcome) {
    return new HopReport(outcome, 0, 8, 0, 1_000, 1_000, 0);
  }

  @Test
  void runsALocalModelAndReportsTheServingNodeAndPath() throws Exception {
    mesh.holdsHere(1);
    ServingFixture.Client client = mesh.request(List.of(A));

    mesh.runs.get(0).answer();

    ModelInferResponse response = client.response();
    assertThat(response.getModelName()).isEqualTo("digits");
    assertThat(response.getModelVersion()).isEqualTo("1");
    assertThat(response.getId()).isEqualTo("r-1");
    assertThat(response.getParametersMap())
        .containsEntry("rhizome_served_by", text("self"))
        .containsEntry("rhizome_path", text("a,self"));
    assertThat(response.getRawOutputContents(0).size()).isEqualTo(4);
    assertThat(mesh.serving.counters().served()).isEqualTo(1);
    assertThat(mesh.pendingTimers()).isZero();
  }

  /** The fixture runs eight requests concurrently. */
  @Test
  void batchesOnlyQueuedRequestsAndAnswersEachSeparately() throws Exception {
    mesh.mostRows = 4;
    mesh.holdsHere(1);
    for (int i = 0; i < 8; i++) {
      mesh.request(List.of(A));
      assertThat(mesh.runs).hasSize(i + 1);
    }
    List<ServingFixture.Client> waiting =
        Stream.generate(() -> mesh.request(List.of(A))).limit(5).toList();
    assertThat(mesh.runs).hasSize(8);

    mesh.runs.get(0).answer();

    assertThat(mesh.runs).as("four in one call").hasSize(12);
    mesh.runs.get(8).fail(new InferenceException(Code.MODEL_FAILED, "a bad row"));
    mesh.runs.get(9).answer();
    assertThat(waiting.get(0).error().message()).contains("a bad row");
    assertThat(waiting.get(1).response().getModelName()).isEqualTo("digits");
  }

  @Test
  void countsABatchAsOneExecution() throws Exception {
    mesh.mostRows = 4;
    mesh.holdsHere(1);
    for (int i = 0; i < 12; i++) {
      mesh.request(List.of(A));
    }
    for (int i = 0; i < 12; i++) {
      mesh.runs.get(i).answer();
    }
    ModelCounters counters = mesh.serving.counters().model("digits", 1);
    assertThat(counters.succeeded()).isEqualTo(12);
    assertThat(counters.executions()).isEqualTo(9);
  }

  @Test
  void forwardsWithTimeBudgetPathHopLimitTenantAndOrigin() throws Exception {
    mesh.holds(A, Status.ALIVE, 3);
    ServingFixture.Client client = mesh.request(List.of(), Duration.ofSeconds(2));

    ServingFixture.Forwarded sent = mesh.sent.get(0);
    assertThat(sent.to()).isEqualTo(A);
    assertThat(sent.hop().visited()).containsExactly(SELF);
    assertThat(sent.hop().hopLimit()).isEqualTo(3);
    assertThat(sent.hop().budgetMicros()).isEqualTo(2_000_000);
    assertThat(sent.hop().tenant()).isEqualTo("acme");
    assertThat(sent.hop().origin()).isEqualTo("eu");
    assertThat(sent.message()).isSameAs(ServingFixture.MESSAGE);
    sent.result().onAnswer(ServingFixture.answerFrom("a"), report(Outcome.ANSWERED));

    assertThat(client.response().getModelName()).isEqualTo("a");
    assertThat(mesh.serving.counters().forwarded()).isEqualTo(1);
  }

  /** Requests from gRPC, REST, job items and peers all pass this check. */
  @Test
  void policyMatchesBothTheAliasAndTheModelName() {
    TestPolicy policy = new TestPolicy(0);
    policy.put("Tenant", "acme", "{\"models\":[\"prod\"]}");
    mesh.access = Access.watching(policy.store(), "", mesh::now, () -> 0)::requireModel;
    mesh.holds(A, Status.ALIVE, 3);
    Request byAlias =
        new Target("digits", 3, "prod")
            .entering(ServingFixture.MESSAGE.length)
            .withClient(new Request.Client("acme", "", ""));
    Request fromPeer = byAlias.withPath(new Request.Path(List.of(B), 3, null));

    mesh.request(byAlias);
    assertThat(mesh.sent.get(0).hop().alias()).isEqualTo("prod");
    assertThat(mesh.sent.get(0).hop().model()).isEqualTo("digits");
    assertThat(mesh.request(byAlias.withAlias("")).error().code()).isEqualTo(ErrorCode.FORBIDDEN);

    policy.put("Tenant", "acme", "{\"models\":[\"other\"]}");
    for (Request refused : List.of(byAlias, fromPeer)) {
      assertThat(mesh.request(refused).error())
          .isEqualTo(
              new ServingError(
                  ErrorCode.FORBIDDEN, "tenant 'acme' may not use model 'prod', that is 'digits'"));
    }
    assertThat(mesh.sent).hasSize(1);
  }

  @Test
  void triesAnotherHolderWhenOneBreaksOrRefuses() throws Exception {
    mesh.holds(A, Status.ALIVE, 1);
    mesh.holds(B, Status.ALIVE, 1);
    ServingFixture.Client client = mesh.request(List.of());

    NodeId first = mesh.sent.get(0).to();
    mesh.sent.get(0).result().onBroken("connection reset", true);
    assertThat(mesh.sent.get(1).to()).isNotEqualTo(first);
    assertThat(mesh.doubted).containsExactly(first);
    mesh.sent
        .get(1)
        .result()
        .onAnswer(ServingFixture.answerFrom("second"), report(Outcome.ANSWERED));

    assertThat(client.response().getModelName()).isEqualTo("second");
    assertThat(mesh.serving.counters().retries()).isEqualTo(1);
    assertThat(mesh.serving.counters().failed()).isZero();
  }

  @Test
  void triesAPeerWhenItsOwnQueueIsFull() throws Exception {
    mesh.holdsHere(1);
    mesh.holds(A, Status.ALIVE, 1);
    ServingFixture.Client client = mesh.request(List.of());

    mesh.runs.get(0).fail(new InferenceException(Code.OVERLOADED, "queue full"));
    mesh.sent.get(0).result().onAnswer(ServingFixture.answerFrom("a"), report(Outcome.ANSWERED));

    assertThat(client.response().getModelName()).isEqualTo("a");
  }

  @Test
  void reportsOverloadWithEveryAttemptIfAllHoldersAreFull() {
    mesh.holdsHere(1);
    mesh.holds(A, Status.ALIVE, 1);
    ServingFixture.Client client = mesh.request(List.of());

    mesh.runs.get(0).fail(new InferenceException(Code.OVERLOADED, "queue full"));
    mesh.sent
        .get(0)
        .result()
        .onFailure(new ServingError(ErrorCode.OVERLOADED, "full too"), report(Outcome.OVERLOADED));

    assertThat(client.error().code()).isEqualTo(ErrorCode.OVERLOADED);
    assertThat(client.error().message()).contains("queue full", "full too", "a OVERLOADED");
    assertThat(client.error().code().retryLater()).isTrue();
  }

  @Test
  void theClientGetsTheReasonsOfAllAttempts() {
    mesh.holdsHere(1);
    mesh.holds(A, Status.ALIVE, 1);
    ServingFixture.Client client = mesh.request(List.of());

    mesh.runs
        .get(0)
        .fail(
            new InferenceException(
                Code.OUT_OF_MEMORY, InferenceException.Detail.LONG_INPUT, "too long", null));
    mesh.sent
        .get(0)
        .result()
        .onFailure(
            new ServingError(ErrorCode.OVERLOADED, "full").because(Set.of(Reason.MEMORY_FULL)),
            report(Outcome.OVERLOADED));

    assertThat(client.error().reasonHeader()).isEqualTo("overloaded,input_too_long,memory_full");
  }

  @Test
  void aRequestThatIsTooLargeForOneHolderGoesToAnotherAndKeepsItsCode() {
    mesh.holds(A, Status.ALIVE, 1);
    mesh.holds(B, Status.ALIVE, 1);
    ServingFixture.Client client = mesh.request(List.of());
    ServingError tooLarge =
        new ServingError(ErrorCode.TOO_LARGE, "too large").because(Set.of(Reason.INPUT_TOO_LONG));

    mesh.sent.get(0).result().onFailure(tooLarge, null);
    mesh.sent.get(1).result().onFailure(tooLarge, null);

    assertThat(mesh.sent).extracting(ServingFixture.Forwarded::to).containsExactlyInAnyOrder(A, B);
    assertThat(client.error()).isEqualTo(tooLarge);
  }

  @Test
  void returnsANonRetryableErrorWithoutRetrying() {
    mesh.holds(A, Status.ALIVE, 1);
    mesh.holds(B, Status.ALIVE, 1);
    ServingFixture.Client client = mesh.request(List.of());

    mesh.sent
        .get(0)
        .result()
        .onFailure(new ServingError(ErrorCode.INVALID, "bad shape"), report(Outcome.FINAL));

    assertThat(client.error()).isEqualTo(new ServingError(ErrorCode.INVALID, "bad shape"));
    assertThat(mesh.sent).hasSize(1);
  }

  @Test
  void failsAtTheDeadlineAndCancelsTheAttemptAtASilentPeer() {
    mesh.holds(A, Status.ALIVE, 1);
    ServingFixture.Client client = mesh.request(List.of(), Duration.ofMillis(300));

    mesh.passTime(Duration.ofMillis(299));
    assertThat(client.ended()).isFalse();
    mesh.passTime(Duration.ofMillis(1));

    assertThat(client.error().code()).isEqualTo(ErrorCode.DEADLINE_EXCEEDED);
    assertThat(mesh.sent.get(0).cancelled().get()).isTrue();
  }

  @Test
  void ignoresTheResultOfAnAbandonedAttempt() throws Exception {
    mesh.holds(A, Status.ALIVE, 1);
    ServingFixture.Client client = mesh.request(List.of(), Duration.ofMillis(300));
    mesh.passTime(Duration.ofMillis(300));

    mesh.sent.get(0).result().onAnswer(ServingFixture.answerFrom("late"), report(Outcome.ANSWERED));

    assertThat(client.ends()).isEqualTo(1);
    assertThat(mesh.serving.counters().forwarded()).isZero();
  }

  @Test
  void aCancelledAttemptDoesNotCountAsAPeerFailure() {
    mesh.holds(A, Status.ALIVE, 1);
    ServingFixture.Client client = mesh.request(List.of());
    client.goesAway();

    mesh.sent.get(0).result().onBroken("CANCELLED: given up", true);

    assertThat(node(A).standing()).isEqualTo(Standing.WELL);
    assertThat(node(A).outstanding()).isZero();
  }

  @Test
  void ejectsAPeerWithABrokenConnectionUntilItAnswersAProbe() {
    mesh.holds(A, Status.ALIVE, 1);
    mesh.holds(B, Status.ALIVE, 1);
    mesh.request(List.of());
    NodeId broken = mesh.sent.get(0).to();

    mesh.sent.get(0).result().onBroken("connection reset", true);
    assertThat(node(broken).standing()).isEqualTo(Standing.EJECTED);
    assertThat(mesh.serving.counters().ejections()).isEqualTo(1);
    mesh.passTime(Duration.ofSeconds(1));
    mesh.asked.clear();
    mesh.answers.clear();
    mesh.serving.tick();
    assertThat(mesh.asked).containsExactly(broken);
    mesh.answers.get(0).onLoad(new Load(0, 8, 0, 1_000), null);

    assertThat(node(broken).standing()).isEqualTo(Standing.WELL);
  }

  @Test
  void queuesARequestIfTheExecutorIsFull() throws Exception {
    mesh.holdsHere(1);
    for (int i = 0; i < 8; i++) {
      mesh.request(List.of());
    }
    ServingFixture.Client ninth = mesh.request(List.of());
    assertThat(mesh.runs).hasSize(8);

    mesh.runs.get(3).answer();
    assertThat(mesh.runs).hasSize(9);
    mesh.runs.get(8).answer();

    assertThat(ninth.response().getModelName()).isEqualTo("digits");
  }

  @Test
  void removesAQueuedRequestOnCancellation() {
    mesh.holdsHere(1);
    for (int i = 0; i < 8; i++) {
      mesh.request(List.of());
    }
    ServingFixture.Client ninth = mesh.request(List.of());
    assertThat(mesh.serving.load().inFlight()).isEqualTo(9);

    ninth.goesAway();

    assertThat(mesh.serving.load().inFlight()).isEqualTo(8);
    assertThat(ninth.error().code()).isEqualTo(ErrorCode.CANCELLED);
  }

  @Test
  void triesElsewhereWhenAPeerGivesUpBeforeTheDeadline() throws Exception {
    mesh.holds(A, Status.ALIVE, 1);
    mesh.holds(B, Status.ALIVE, 1);
    ServingFixture.Client client = mesh.request(List.of());

    mesh.sent
        .get(0)
        .result()
        .onFailure(new ServingError(ErrorCode.DEADLINE_EXCEEDED, "late"), report(Outcome.EXPIRED));
    mesh.sent
        .get(1)
        .result()
        .onAnswer(ServingFixture.answerFrom("second"), report(Outcome.ANSWERED));

    assertThat(client.response().getModelName()).isEqualTo("second");
  }

  @Test
  void rejectsRequestsOverTheMemoryBudgetUntilMemoryIsReleased() throws Exception {
    mesh.holdsHere(1);
    mesh.request(
        List.of(),
        Duration.ofSeconds(1),
        ServingFixture.padded(ServingFixture.MAX_IN_FLIGHT_BYTES - 200));

    ServingFixture.Client refused =
        mesh.request(List.of(), Duration.ofSeconds(1), ServingFixture.padded(1_000));
    assertThat(refused.error().code()).isEqualTo(ErrorCode.OVERLOADED);
    assertThat(refused.error().message()).contains("bytes");

    mesh.runs.get(0).answer();
    ServingFixture.Client accepted =
        mesh.request(List.of(), Duration.ofSeconds(1), ServingFixture.padded(1_000));
    mesh.runs.get(1).answer();
    assertThat(accepted.response().getModelName()).isEqualTo("digits");
  }

  @Test
  void cancelsTheAttemptWhenTheClientGoesAway() {
    mesh.holdsHere(1);
    ServingFixture.Client client = mesh.request(List.of());

    client.goesAway();

    assertThat(mesh.runs.get(0).cancelled()).isTrue();
    assertThat(client.error().code()).isEqualTo(ErrorCode.CANCELLED);
  }

  @Test
  void distinguishesAnUnknownModelFromAnUnreachableOne() {
    assertThat(mesh.request(List.of()).error().code()).isEqualTo(ErrorCode.UNKNOWN_MODEL);

    mesh.holds(A, Status.DEAD, 1);
    mesh.passTime(Duration.ofSeconds(1));
    assertThat(mesh.request(List.of()).error().code()).isEqualTo(ErrorCode.UNAVAILABLE);
  }

  @Test
  void rejectsAnInvalidProtobufAtTheExecutingNode() {
    mesh.holdsHere(1);
    ServingFixture.Client client =
        mesh.request(List.of(), Duration.ofSeconds(1), new byte[] {0x0a, 9});

    assertThat(client.error().code()).isEqualTo(ErrorCode.INVALID);
    assertThat(client.error().message()).contains("ModelInferRequest");
    assertThat(mesh.runs).isEmpty();
  }

  @Test
  void reportsNoRunTimeForAModelAfterRunsOfAnother() throws Exception {
    mesh.holdsHere(1);
    mesh.passTime(Duration.ofMillis(10));
    mesh.request(List.of(A));
    mesh.runs.get(0).answer();

    assertThat(mesh.serving.load("digits").modelNanos()).isEqualTo(ModelRunTimes.ONLY_MODEL);
    assertThat(mesh.serving.report(Request.entering("heavy", 0, 0), null, mesh.now()).modelNanos())
        .isEqualTo(ModelRunTimes.UNKNOWN);
  }

  @Test
  void learnsTheRunTimeOfAModelFromAResponse() throws Exception {
    mesh.holds(A, Status.ALIVE, 1);
    mesh.request(List.of());

    mesh.sent
        .get(0)
        .result()
        .onAnswer(
            ServingFixture.answerFrom("a"),
            new HopReport(Outcome.ANSWERED, 0, 8, 0, 1_000, 0, 0, null, null, 900));

    assertThat(mesh.view.current(mesh.now()).modelNanos(A, "digits")).isEqualTo(900);
  }

  @Test
  void prefersThePeerThatReportedLessLoad() {
    mesh.holds(A, Status.ALIVE, 1);
    mesh.holds(B, Status.ALIVE, 1);
    mesh.reports(A, mesh.now(), new HopReport(Outcome.ANSWERED, 7, 8, 9_000_000, 1_000, 0, 0));
    mesh.reports(B, mesh.now(), new HopReport(Outcome.ANSWERED, 0, 8, 0, 1_000, 0, 0));
    mesh.passTime(Duration.ofMillis(10));

    for (int i = 0; i < 8; i++) {
      mesh.request(List.of());
    }

    assertThat(mesh.sent).hasSize(8).allMatch(sent -> sent.to().equals(B));
  }

  @Test
  void anOverloadedEventLoopShedsForwardedRequestsWithARetryHint() {
    mesh.holds(A, Status.ALIVE, 1);
    mesh.lag(Duration.ofMillis(251));

    ServingFixture.Client refused = mesh.request(List.of(B));

    assertThat(refused.error().code()).isEqualTo(ErrorCode.OVERLOADED);
    assertThat(refused.error().message()).isEqualTo("this node is 251 ms behind with its work");
    assertThat(refused.error().retryNanos()).isEqualTo(502_000_000L);
    assertThat(mesh.sent).isEmpty();
    assertThat(mesh.request(List.of()).ended()).as("a port has admitted it").isFalse();
  }

  @Test
  void aForwardingNodeReportsWhetherAFailedRequestMayHaveRun() {
    mesh.holds(A, Status.ALIVE, 1);
    ServingFixture.Client passed = mesh.request(List.of(B));
    mesh.sent.get(0).result().onBroken("reset", true);
    ServingFixture.Client unsent = mesh.request(List.of(B));
    mesh.sent.get(1).result().onBroken("refused", false);

    assertThat(passed.error().code()).isEqualTo(ErrorCode.MAY_HAVE_RUN);
    assertThat(unsent.error().code()).isEqualTo(ErrorCode.UNAVAILABLE);
    assertThat(ErrorCode.ofPeer(Outcome.BROKEN, io.grpc.Status.Code.UNKNOWN))
        .isEqualTo(ErrorCode.MAY_HAVE_RUN);
  }

  @Test
  void aRejectionSuggestsOnlyKnownHolders() {
    mesh.holds(A, Status.ALIVE, 1);
    mesh.request(List.of());
    mesh.holds(B, Status.ALIVE, 1);
    mesh.passTime(Duration.ofMillis(10));
    HopReport full = new HopReport(Outcome.OVERLOADED, 9, 8, 9_000, 800, 0, 0);

    mesh.sent
        .get(0)
        .result()
        .onFailure(
            new ServingError(ErrorCode.OVERLOADED, "full"),
            full.with(new HopReport.Alternative(B, 2, 8, 3_000, 400, 1_000_000)));

    assertThat(node(B).loadAgeNanos()).isEqualTo(1_000_000);
    assertThat(node(B).load().queueNanos()).isEqualTo(3_000);
    NodeId stranger = NodeId.ofPublicKey(new byte[] {99});
    mesh.sent
        .get(1)
        .result()
        .onFailure(
            new ServingError(ErrorCode.OVERLOADED, "full"),
            full.with(new HopReport.Alternative(stranger, 0, 8, 0, 1, 0)));
    mesh.holds(stranger, Status.ALIVE, 1);
    assertThat(node(stranger).loadAgeNanos()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void aRoundTripSampleInflatedByTheHandshakeExpires() {
    mesh.holds(A, Status.ALIVE, 1);
    mesh.reports(A, mesh.now() - 400_000_000, report(Outcome.ANSWERED));
    mesh.passTime(Duration.ofMillis(10));
    assertThat(node(A).rttNanos()).isEqualTo(399_999_000);

    mesh.passTime(Duration.ofSeconds(2));

    assertThat(node(A).rttNanos()).isEqualTo(1_000);
  }

  @Test
  void aSuspectThatRespondsCountsAsHealthy() {
    mesh.holds(A, Status.SUSPECT, 1);

    assertThat(node(A).standing()).isEqualTo(Standing.WELL);
  }

  @Test
  void aRecentResponseOverridesFailedProbes() {
    mesh.holds(A, Status.ALIVE, 1);
    mesh.reports(A, mesh.now(), report(Outcome.ANSWERED));

    mesh.losesSightOf(A);
    assertThat(node(A).reachability()).isEqualTo(Reachability.DIRECT);
    mesh.passTime(Duration.ofSeconds(2));

    assertThat(node(A).reachability()).isEqualTo(Reachability.NONE);
  }

  @Test
  void expiresAnOldLoadReportAndDecaysItsServiceTime() {
    mesh.holds(A, Status.ALIVE, 1);
    mesh.reports(A, mesh.now(), new HopReport(Outcome.OVERLOADED, 9, 8, 9_000_000, 800, 0, 0));
    mesh.passTime(Duration.ofMillis(2_500));
    assertThat(node(A).load()).isEqualTo(new Load(0, 8, 0, 200));

    mesh.passTime(Duration.ofMinutes(2));
    assertThat(node(A).load()).isEqualTo(new Load(0, 8, 0, 1));
  }

  private NodeView node(NodeId id) {
    return mesh.view.current(mesh.now()).node(id).orElseThrow();
  }

  private static InferParameter text(String value) {
    return InferParameter.newBuilder().setStringParam(value).build();
  }
}
