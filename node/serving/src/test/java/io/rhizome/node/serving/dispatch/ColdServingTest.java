// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import static io.rhizome.node.serving.dispatch.ServingFixture.A;
import static io.rhizome.node.serving.dispatch.ServingFixture.B;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Member.Status;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.node.protocol.HopReport.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests requests for a model that is stored but not loaded. */
class ColdServingTest {
  private static final HopReport REFUSED = new HopReport(Outcome.REFUSED, 0, 8, 0, 1_000, 1_000, 0);

  private final ServingFixture mesh = new ServingFixture();

  @BeforeEach
  void allow() {
    mesh.routing.loadOnDemand();
  }

  private void failsLoad() {
    mesh.loads
        .get(mesh.loads.size() - 1)
        .completeExceptionally(
            new ModelException(ModelException.Code.OUT_OF_MEMORY, "out of memory"));
  }

  @Test
  void clientAndForwardedRequestsShareOneLoad() throws Exception {
    mesh.storesHere(1);
    List<ServingFixture.Client> clients = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      clients.add(mesh.request(i % 2 == 0 ? List.of() : List.of(A)));
    }
    assertThat(mesh.loads).hasSize(1);
    assertThat(mesh.runs).isEmpty();

    mesh.endsLoad();

    assertThat(mesh.runs).hasSize(4);
    mesh.runs.forEach(ServingFixture.Run::answer);
    for (ServingFixture.Client client : clients) {
      assertThat(client.response().getModelVersion()).isEqualTo("1");
    }
    assertThat(mesh.pendingTimers()).isZero();
  }

  @Test
  void laterRequestsRunWithoutAnotherLoad() throws Exception {
    mesh.storesHere(1);
    mesh.request(List.of());
    mesh.endsLoad();

    ServingFixture.Client later = mesh.request(List.of());
    mesh.runs.get(1).answer();

    assertThat(later.response().getModelName()).isEqualTo("digits");
    assertThat(mesh.loads).hasSize(1);
  }

  @Test
  void triesTheNextNodeIfTheLoadFails() throws Exception {
    mesh.storesHere(1);
    ServingFixture.Client client = mesh.request(List.of());
    mesh.stores(A, 1);

    failsLoad();
    mesh.sent
        .get(0)
        .result()
        .onAnswer(
            ServingFixture.answerFrom("a"),
            new HopReport(Outcome.ANSWERED, 0, 8, 0, 1_000, 1_000, 0));

    assertThat(client.response().getModelName()).isEqualTo("a");
  }

  @Test
  void loadsLocallyIfAPeersLoadFails() throws Exception {
    mesh.stores(A, 1);
    ServingFixture.Client client = mesh.request(List.of());
    mesh.storesHere(1);

    mesh.sent
        .get(0)
        .result()
        .onFailure(new ServingError(ErrorCode.UNAVAILABLE, "could not load the model"), REFUSED);
    mesh.endsLoad();
    mesh.runs.get(0).answer();

    assertThat(client.response().getModelName()).isEqualTo("digits");
  }

  @Test
  void reportsTheCauseAndBacksOffIfAllLoadsFail() {
    mesh.storesHere(1);
    ServingFixture.Client first = mesh.request(List.of());
    ServingFixture.Client sent = mesh.request(List.of(A));
    failsLoad();
    ServingFixture.Client second = mesh.request(List.of());

    for (ServingFixture.Client client : List.of(first, sent, second)) {
      assertThat(client.error().code()).isEqualTo(ErrorCode.UNAVAILABLE);
      assertThat(client.error().message()).contains("could not load the model", "out of memory");
    }
    assertThat(second.error().retryNanos()).isPositive();
    assertThat(mesh.loads).hasSize(1);

    mesh.passTime(Duration.ofNanos(ColdLoads.BACKOFF_NANOS));
    mesh.request(List.of());
    assertThat(mesh.loads).hasSize(2);
  }

  @Test
  void aSlowLoadFailsTheRequestBeforeItsDeadlineAndContinues() {
    mesh.storesHere(1);
    ServingFixture.Client client = mesh.request(List.of(), Duration.ofMillis(300));
    ServingFixture.Client patient = mesh.request(List.of());

    mesh.passTime(Duration.ofMillis(270));

    assertThat(client.error().code()).isEqualTo(ErrorCode.UNAVAILABLE);
    assertThat(client.error().message()).contains("the model is being loaded");
    assertThat(client.error().retryNanos()).isPositive();
    assertThat(mesh.loads.get(0)).isNotCancelled();
    assertThat(patient.ended()).isFalse();
    mesh.endsLoad();
    assertThat(mesh.runs).hasSize(1);
  }

  @Test
  void aRequestCancelledDuringALoadLeavesNoRunOrTimer() {
    mesh.storesHere(1);
    ServingFixture.Client client = mesh.request(List.of());

    client.goesAway();
    mesh.endsLoad();

    assertThat(client.error().code()).isEqualTo(ErrorCode.CANCELLED);
    assertThat(mesh.runs).isEmpty();
    assertThat(mesh.pendingTimers()).isZero();
  }

  @Test
  void cancellationReachesARunThatStartedAfterTheLoad() {
    mesh.storesHere(1);
    ServingFixture.Client client = mesh.request(List.of());
    mesh.endsLoad();

    client.goesAway();

    assertThat(mesh.runs.get(0).cancelled()).isTrue();
  }

  @Test
  void aModelThatIsEvictedJustBeforeItsRequestBeginsIsLoadedAgain() throws Exception {
    mesh.holdsHere(1);
    mesh.evictsUnseen();

    ServingFixture.Client client = mesh.request(List.of());
    assertThat(mesh.loads).hasSize(1);
    mesh.endsLoad();
    mesh.runs.get(0).answer();

    assertThat(client.response().getModelName()).isEqualTo("digits");
  }

  @Test
  void doesNotLoadLocallyIfAPeerHasTheModelLoaded() {
    mesh.storesHere(1);
    mesh.holds(B, Status.ALIVE, 1);
    mesh.request(List.of());
    assertThat(mesh.sent.get(0).to()).isEqualTo(B);

    mesh.sent.get(0).result().onFailure(new ServingError(ErrorCode.OVERLOADED, "full"), REFUSED);

    assertThat(mesh.loads).isEmpty();
  }

  @Test
  void rejectsAForwardedRequestForAMissingModel() {
    mesh.stores(B, 1);

    ServingFixture.Client client = mesh.request(List.of(A));

    assertThat(client.error().code()).isEqualTo(ErrorCode.UNAVAILABLE);
    assertThat(mesh.sent).isEmpty();
    assertThat(mesh.loads).isEmpty();
  }
}
