// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.serving;

import static io.rhizome.node.request.serving.ServingFixture.A;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Member.Status;
import io.rhizome.node.core.access.TestPolicy;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.node.protocol.HopReport.Outcome;
import io.rhizome.node.protocol.RequestHead;
import io.rhizome.node.request.serving.names.FailingVersions;
import io.rhizome.node.request.serving.names.ModelNames;
import io.rhizome.node.request.serving.names.ModelNames.Target;
import io.rhizome.node.request.serving.reply.ErrorCode;
import io.rhizome.node.request.serving.reply.ServingError;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Node a has version 2 and this node version 1, so that version 2 is the current one. */
class VersionFallbackTest {
  private static final ServingError OTHER_INPUTS =
      new ServingError(ErrorCode.INVALID, "input 'x' must be FP32, not BYTES");
  private static final ServingError BROKEN = new ServingError(ErrorCode.MODEL_FAILED, "reshape");

  private final ServingFixture mesh = new ServingFixture();
  private final TestPolicy policy = new TestPolicy(0);
  private final ModelNames names =
      ModelNames.watching(policy.store(), model -> mesh.serving.holders(model));

  VersionFallbackTest() {
    mesh.holds(A, Status.ALIVE, 2);
    mesh.holdsHere(1);
  }

  /** Sends a request the way the public ports do. */
  private ServingFixture.Client request(long version) {
    Target target = names.resolve("digits", version, new Random(1)).orElseThrow();
    mesh.others = names.others("digits", version, target);
    return mesh.request(target.entering(ServingFixture.MESSAGE.length));
  }

  private ServingFixture.Forwarded lastSent() {
    return mesh.sent.get(mesh.sent.size() - 1);
  }

  private void refuse(ServingError error) {
    lastSent().result().onFailure(error, new HopReport(Outcome.FINAL, 0, 8, 0, 1_000, 1_000, 0));
  }

  private void answerHere() {
    mesh.runs.get(mesh.runs.size() - 1).answer();
  }

  @Test
  void aRequestThatDoesNotFitTheCurrentVersionIsAnsweredByAnother() throws Exception {
    ServingFixture.Client client = request(0);
    assertThat(lastSent().hop().version()).isZero();
    refuse(OTHER_INPUTS);
    answerHere();

    assertThat(client.response().getModelVersion()).isEqualTo("1");
    assertThat(mesh.serving.counters().failed()).isZero();
  }

  @Test
  void returnsTheCurrentVersionsErrorIfAllFail() {
    ServingFixture.Client client = request(0);
    refuse(OTHER_INPUTS);
    mesh.runs.get(0).fail(new InferenceException(Code.INVALID_ARGUMENT, "no image"));

    assertThat(client.error()).isEqualTo(OTHER_INPUTS);
    assertThat(client.ends()).isEqualTo(1);
  }

  @Test
  void noOtherVersionAnswersARequestThatNamesOne() {
    ServingFixture.Client client = request(2);
    refuse(OTHER_INPUTS);

    assertThat(client.error()).isEqualTo(OTHER_INPUTS);
    assertThat(mesh.runs).isEmpty();
  }

  @Test
  void aNonIdempotentRequestDoesNotFallBackToAnotherVersion() {
    mesh.others = names.others("digits", 0, new Target("digits", 0));
    ServingFixture.Client client = mesh.request(new Target("digits", 0).entering(10).once());
    refuse(BROKEN);

    assertThat(client.error()).isEqualTo(BROKEN);
  }

  @Test
  void aVersionThatFailsItsFirstRequestsIsLeftOutUntilItAnswersOne() throws Exception {
    for (int i = 0; i < FailingVersions.IN_A_ROW; i++) {
      ServingFixture.Client client = request(0);
      refuse(BROKEN);
      answerHere();
      assertThat(client.response().getModelVersion()).isEqualTo("1");
    }
    int sent = mesh.sent.size();
    for (int i = 1; i < FailingVersions.RETRY_EVERY; i++) {
      request(0);
      answerHere();
    }
    assertThat(mesh.sent).as("nothing went to version 2").hasSize(sent);

    ServingFixture.Client retried = request(0);
    assertThat(mesh.sent).hasSize(sent + 1);
    lastSent()
        .result()
        .onAnswer(
            ServingFixture.answerFrom("a"),
            new HopReport(Outcome.ANSWERED, 0, 8, 0, 1_000, 1_000, 0));
    assertThat(retried.response().getModelName()).isEqualTo("a");

    request(0);
    assertThat(mesh.sent).as("it is current again").hasSize(sent + 2);
  }

  @Test
  void aCanaryThatCannotServeItsShareLeavesItToTheOthers() throws Exception {
    policy.put(
        "Model", "digits", "{\"versions\":[1,2],\"traffic\":[{\"percent\":100,\"version\":2}]}");
    assertThat(names.others("digits", 0, new Target("digits", 2)).list())
        .as("version 1 has no share")
        .isEmpty();

    policy.put(
        "Model",
        "digits",
        "{\"versions\":[1,2],\"traffic\":[{\"percent\":1,\"version\":1},{\"percent\":99,\"version\":2}]}");
    ServingFixture.Client client = request(0);
    assertThat(lastSent().hop().version()).isEqualTo(2);
    lastSent().result().onFailure(new ServingError(ErrorCode.UNAVAILABLE, "just unloaded"), null);
    answerHere();

    assertThat(client.response().getModelVersion()).isEqualTo("1");
    assertThat(RequestHead.scan(lastSent().message()).modelName()).isEqualTo("digits");
  }
}
