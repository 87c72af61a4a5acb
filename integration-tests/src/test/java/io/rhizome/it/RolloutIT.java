// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.v1.ListRolloutsRequest;
import io.rhizome.v1.RolloutInfo;
import io.rhizome.v1.RolloutServiceGrpc;
import io.rhizome.v1.RolloutWaveInfo;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** Three real nodes roll out a good, a slow and a failing version while clients keep asking. */
final class RolloutIT {
  private static final List<String> SITES = List.of("north", "south", "west");
  private static final List<String> MODELS = List.of("good", "slow", "failing");
  private static final Duration LIMIT = Duration.ofSeconds(90);
  private static final String ROLLOUT =
      """
      kind: Rollout
      name: %s
      spec:
        from: 1
        to: 2
        waves: [{sites: [north]}]
        percent: 50
        duration: 1s
        minRequests: 15
        maxLatencyRatio: 4
      """;

  /** The answers so far, as {@code "NODE MODEL VERSION"}. */
  private final Set<String> answers = ConcurrentHashMap.newKeySet();

  @Test
  void completesAGoodVersionAndRevertsBadOnesUnnoticed() throws Exception {
    try (LocalMesh mesh =
        LocalMesh.create(
            Checkout.find(), SITES.size(), SITES, PortPlan.free(SITES.size(), new Random()))) {
      mesh.useQuickJit();
      mesh.startAll();
      mesh.awaitMembers();
      try {
        begin(mesh);
        check(mesh);
      } catch (Throwable e) {
        System.err.println(mesh.logTails());
        throw e;
      }
    }
  }

  private static void begin(LocalMesh mesh) throws Exception {
    for (String model : MODELS) {
      mesh.pushBuiltInAs(1, model, "timer", "service_millis=1");
      mesh.load(2, model);
    }
    String policy = MODELS.stream().map(ROLLOUT::formatted).collect(Collectors.joining("---\n"));
    mesh.operate(
        1,
        "apply",
        "-f",
        Files.writeString(mesh.directory().resolve("rollouts.yaml"), policy).toString());
    mesh.pushBuiltInAs(2, "good", "timer", "service_millis=0.5");
    mesh.pushBuiltInAs(2, "slow", "timer", "service_millis=150");
    // A timer rejects the negative input of the clients as a scale.
    mesh.pushBuiltInAs(2, "failing", "timer", "service_millis=1", "scale_input=x");
  }

  private void check(LocalMesh mesh) throws Exception {
    mesh.node(3).kill();
    askUntil(
        mesh,
        () ->
            rollouts(mesh, 2).size() == MODELS.size()
                && rollouts(mesh, 2).stream()
                    .noneMatch(rollout -> rollout.getPhase().equals("RUNNING")));
    assertThat(mesh.ask(2, "rollout", "status").out())
        .contains("good, version 1 to 2: completed\nwave 2 passed")
        .contains("failing, version 1 to 2: reverted\nwave 1 failed: the new version failed")
        .containsPattern("slow, version 1 to 2: reverted\nwave 1 failed: p.. latency");
    assertThat(answers).contains("1 slow 2").doesNotContain("2 slow 2");

    mesh.restart(3);
    askUntil(
        mesh,
        () ->
            rollouts(mesh, 3).stream()
                .map(RolloutIT::outcome)
                .toList()
                .equals(
                    List.of(
                        "REVERTED: 2 old, 0 new",
                        "COMPLETED: 0 old, 2 new",
                        "REVERTED: 2 old, 0 new")));
    assertThat(infer(mesh, 3, "good")).isEqualTo("2");
  }

  /** Sends requests through nodes 1 and 2. Any failed request fails the test. */
  private void askUntil(LocalMesh mesh, Callable<Boolean> condition) {
    Awaitility.await()
        .atMost(LIMIT)
        .pollInterval(Duration.ofMillis(5))
        .until(
            () -> {
              for (int node = 1; node <= 2; node++) {
                for (String model : MODELS) {
                  answers.add(node + " " + model + " " + infer(mesh, node, model));
                }
              }
              return condition.call();
            });
  }

  private static String infer(LocalMesh mesh, int node, String model) {
    ModelInferRequest.Builder request = ModelInferRequest.newBuilder().setModelName(model);
    request
        .addInputsBuilder()
        .setName("x")
        .setDatatype("FP32")
        .addShape(1)
        .getContentsBuilder()
        .addFp32Contents(-1);
    return mesh.client(node).infer(request.build(), LIMIT).getModelVersion();
  }

  private static List<RolloutInfo> rollouts(LocalMesh mesh, int node) {
    return RolloutServiceGrpc.newBlockingStub(mesh.client(node).channel())
        .withWaitForReady()
        .withDeadlineAfter(LIMIT.toSeconds(), TimeUnit.SECONDS)
        .listRollouts(ListRolloutsRequest.getDefaultInstance())
        .getRolloutsList();
  }

  private static String outcome(RolloutInfo rollout) {
    return "%s: %d old, %d new"
        .formatted(
            rollout.getPhase(),
            rollout.getWavesList().stream().mapToInt(RolloutWaveInfo::getOldCopies).sum(),
            rollout.getWavesList().stream().mapToInt(RolloutWaveInfo::getNewCopies).sum());
  }
}
