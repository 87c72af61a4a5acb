// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.containers;

import static io.rhizome.it.Failures.statusOf;
import static io.rhizome.it.containers.SharedContainers.LOADED_ON;
import static io.rhizome.it.containers.SharedContainers.NODES;
import static io.rhizome.it.containers.SharedContainers.PUSHED_TO;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rhizome.it.Checkout;
import io.rhizome.it.Digits;
import io.rhizome.it.DigitsAccuracy;
import io.rhizome.it.InferResponses;
import io.rhizome.it.SteadyLoad;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Tests the demo's scenario on five containers, two of which hold the model, with kills and
 * disconnections.
 */
@Order(1)
@EnabledIfSystemProperty(
    named = "rhizome.nightly",
    matches = "true",
    disabledReason = "takes minutes: mvn -Pnightly verify")
final class ContainersIT {
  private static final int BYSTANDER = ContainerMesh.HEALTH_CHECKED;
  private static final long ANSWERS_BETWEEN = 100;
  private static final Duration LIMIT = Duration.ofSeconds(60);

  @RegisterExtension static final SharedContainers CONTAINERS = new SharedContainers();

  private static Digits digits;

  @BeforeAll
  static void readDigits() throws IOException {
    digits = Digits.read(Checkout.find().digitsTest());
  }

  private static ContainerMesh mesh() {
    return CONTAINERS.mesh();
  }

  @Test
  void everyContainerAnswersAsPyTorchDoes() {
    List<String> holders = List.of(ContainerMesh.name(PUSHED_TO), ContainerMesh.name(LOADED_ON));
    for (int i = 1; i <= NODES; i++) {
      DigitsAccuracy survey = DigitsAccuracy.of(digits, mesh().client(i));
      assertThat(survey.right()).as("right by way of %s", ContainerMesh.name(i)).isEqualTo(356);
      assertThat(survey.matches(digits)).as("off by %s", survey.difference()).isTrue();
      assertThat(holders).containsAll(survey.servedBy().keySet());
    }
  }

  @Test
  void aNodeRunsUnprivilegedOnAReadOnlyRootAndReportsItsHealth() throws Exception {
    assertThat(mesh().inside(BYSTANDER, "id", "-u").strip()).isNotEqualTo("0");
    assertThat(mesh().inside(BYSTANDER, "sh", "-c", "touch /opt/x 2>&1 || true"))
        .contains("Read-only file system");
    assertThat(mesh().inside(BYSTANDER, "rhizome", "node", "ls")).contains("node-5");
    mesh().awaitHealthy(BYSTANDER);
  }

  @Test
  void aKilledHolderFailsNoRequestAtOtherNodesAndServesAfterRestart() {
    List<SteadyLoad.Entry> survivors = new ArrayList<>();
    try (SteadyLoad load = new SteadyLoad(digits)) {
      enterAtAllBut(LOADED_ON, load, survivors);
      awaitAnswers(survivors);
      mesh().kill(LOADED_ON);
      awaitAnswers(survivors);
      mesh().restart(LOADED_ON);
      awaitServedByItself(LOADED_ON);
      awaitAnswers(survivors);
    }
    assertNoneFailed(survivors);
    mesh().awaitMembers();
    mesh().awaitHolders(Digits.MODEL, 2);
  }

  @Test
  void bothSidesKeepServingWhileAHolderIsDisconnected() {
    List<SteadyLoad.Entry> everywhere = new ArrayList<>();
    try (SteadyLoad load = new SteadyLoad(digits)) {
      enterAtAllBut(0, load, everywhere);
      awaitAnswers(everywhere);
      mesh().cutOff(LOADED_ON);
      awaitAnswers(everywhere);
      awaitServedByItself(LOADED_ON);
      mesh().reconnect(LOADED_ON);
      mesh().awaitMembers();
      awaitAnswers(everywhere);
    }
    assertNoneFailed(everywhere);
    mesh().awaitHolders(Digits.MODEL, 2);
  }

  @Test
  void aNodeCutOffFromEveryHolderSaysSoAndAnswersAgainOnceReconnected() {
    mesh().cutOff(BYSTANDER);
    try {
      Status status = statusOf(() -> mesh().client(BYSTANDER).infer(digits.rawRequest(0), LIMIT));
      assertThat(status.getCode()).isIn(Status.Code.UNAVAILABLE, Status.Code.NOT_FOUND);
      assertThat(status.getDescription()).contains(Digits.MODEL);
    } finally {
      mesh().reconnect(BYSTANDER);
    }
    mesh().awaitMembers();
    mesh().awaitHolders(Digits.MODEL, 2);
    // The cut was too short to cause a suspicion, so no event signals that the node can connect
    // again.
    Awaitility.await("an answer by way of " + ContainerMesh.name(BYSTANDER))
        .atMost(LIMIT)
        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
        .untilAsserted(() ->
            assertThat(
                    InferResponses.nodes(
                        mesh().client(BYSTANDER).infer(digits.rawRequest(0), LIMIT)))
                .startsWith(ContainerMesh.name(BYSTANDER)));
  }

  @Test
  void aContainerToldToStopDrainsSoThatNoRequestFails() {
    List<SteadyLoad.Entry> survivors = new ArrayList<>();
    try (SteadyLoad load = new SteadyLoad(digits)) {
      enterAtAllBut(LOADED_ON, load, survivors);
      awaitAnswers(survivors);
      assertThat(mesh().stop(LOADED_ON)).isZero();
      awaitAnswers(survivors);
    }
    assertNoneFailed(survivors);
    mesh().restart(LOADED_ON);
    awaitServedByItself(LOADED_ON);
    mesh().awaitHolders(Digits.MODEL, 2);
  }

  @Nested
  @Execution(ExecutionMode.SAME_THREAD)
  final class OnABadNetwork extends BadNetworkCases {}

  private static void enterAtAllBut(int victim, SteadyLoad load, List<SteadyLoad.Entry> entries) {
    for (int i = 1; i <= NODES; i++) {
      if (i != victim) {
        entries.add(load.enter(mesh().client(i), 1, false));
      }
    }
  }

  /** Waits for more responses or a failure at each entry node. */
  private static void awaitAnswers(List<SteadyLoad.Entry> entries) {
    SteadyLoad.awaitAnswers(entries, ANSWERS_BETWEEN, LIMIT);
  }

  private static void awaitServedByItself(int i) {
    Awaitility.await(ContainerMesh.name(i) + " serves by itself")
        .atMost(LIMIT)
        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
        .until(() ->
            InferResponses.nodes(mesh().client(i).infer(digits.rawRequest(0), LIMIT))
                .equals(List.of(ContainerMesh.name(i))));
  }

  private static void assertNoneFailed(List<SteadyLoad.Entry> entries) {
    for (SteadyLoad.Entry entry : entries) {
      assertThat(entry.failures()).isEmpty();
      assertThat(entry.failed()).isZero();
    }
  }
}
