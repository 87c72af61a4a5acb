// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.storm.world.Http;
import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Three nodes roll out a good, a slow and a failing version while clients keep asking. */
final class RolloutsScenario implements Scenario {
  private static final List<String> MODELS = List.of("good", "slow", "failing");
  private static final String ROLLOUT =
      """
      kind: Rollout
      name: %s
      spec:
        from: 1
        to: 2
        waves: [{sites: [a]}]
        percent: 50
        duration: 1s
        minRequests: 15
        maxLatencyRatio: 4
      """;
  private static final String REQUEST =
      """
      {"inputs": [{"name": "x", "datatype": "FP32", "shape": [1], "data": [-1]}]}
      """;
  private static final Duration ROUND_PAUSE = Duration.ofMillis(150);

  /** The answers so far, as {@code "NODE MODEL VERSION"}. */
  private final SortedSet<String> answers = new TreeSet<>();

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "b", "c")) {
      mesh.start();
      begin(mesh);
      mesh.kill(3);
      askUntil(
          mesh,
          2,
          outcomes -> outcomes.size() == MODELS.size() && !outcomes.toString().contains("RUNNING"));
      assertThat(mesh.operate(2, "rollout", "status").out())
          .contains("good, version 1 to 2: completed\nwave 2 passed")
          .contains("failing, version 1 to 2: reverted\nwave 1 failed: the new version failed")
          .containsPattern("slow, version 1 to 2: reverted\nwave 1 failed: p.. latency");
      assertThat(answers)
          .contains("1 slow 2", "1 failing refused")
          .doesNotContain("2 slow 2", "2 failing refused");

      mesh.restart(3);
      askUntil(
          mesh,
          3,
          List.of("REVERTED: 2 old, 0 new", "COMPLETED: 0 old, 2 new", "REVERTED: 2 old, 0 new")
              ::equals);
      assertThat(infer(mesh, 3, "good")).isEqualTo("2");
      aRetirementDoesNotWaitForAVerdict(mesh);
    }
  }

  /** The rollout gets no requests, so it never ends. */
  private static void aRetirementDoesNotWaitForAVerdict(ScriptedMesh mesh) throws Exception {
    mesh.pushBuiltIn(1, "timer", "idle", "--param", "service_millis=1");
    mesh.apply(1, "{kind: Placement, name: idle, spec: {model: idle, replicas: {min: 1}}}");
    mesh.operate(1, "model", "unpin", "idle");
    mesh.apply(1, ROLLOUT.formatted("idle"));
    mesh.eventually(
        () -> assertThat(mesh.admin(2, "rollouts").findValuesAsText("model")).contains("idle"));
    mesh.pushBuiltIn(2, "timer", "idle", "--param", "service_millis=2");
    mesh.eventually(() -> assertThat(mesh.copies(1, "idle", 2, "READY")).contains(1));

    assertThat(mesh.tryToOperate(1, "node", "drain", "--timeout", "30s").out())
        .contains("'idle' version 2 has not moved yet", "rollout status");
    assertThat(LeaveScenario.leave(mesh, 1).orThrow().out()).contains("has left the mesh");
  }

  private static void begin(ScriptedMesh mesh) throws Exception {
    for (String model : MODELS) {
      mesh.pushBuiltIn(1, "timer", model, "--param", "service_millis=1");
      mesh.awaitHolders(model, 1);
      mesh.operate(2, "model", "load", model);
    }
    mesh.apply(1, MODELS.stream().map(ROLLOUT::formatted).collect(Collectors.joining("---\n")));
    mesh.eventually(
        () -> assertThat(mesh.admin(2, "policy").findValuesAsText("name")).containsAll(MODELS));
    mesh.pushBuiltIn(2, "timer", "good", "--param", "service_millis=0.5");
    mesh.pushBuiltIn(2, "timer", "slow", "--param", "service_millis=150");
    // A timer rejects the negative input of the clients as a scale.
    mesh.pushBuiltIn(
        2, "timer", "failing", "--param", "service_millis=1", "--param", "scale_input=x");
  }

  /** Sends requests through nodes 1 and 2 until a node shows outcomes. */
  private void askUntil(ScriptedMesh mesh, int asked, Predicate<List<String>> condition) {
    World world = mesh.world();
    Duration end = world.now().plus(ScriptedMesh.LIMIT);
    List<String> outcomes;
    do {
      for (int node = 1; node <= 2; node++) {
        for (String model : MODELS) {
          answers.add(node + " " + model + " " + infer(mesh, node, model));
        }
      }
      world.pass(ROUND_PAUSE);
      outcomes = outcomes(mesh, asked);
      assertThat(world.now()).as("%s", outcomes).isLessThan(end);
    } while (!condition.test(outcomes));
  }

  /** Returns the version that answered. Only the failing version may refuse a request. */
  private static String infer(ScriptedMesh mesh, int node, String model) {
    Http.Answer answer = mesh.infer(node, model, REQUEST, ScriptedMesh.LIMIT);
    return model.equals("failing") && answer.status() == 400
        ? "refused"
        : ScriptedMesh.succeeded(answer).get("model_version").asText();
  }

  private static List<String> outcomes(ScriptedMesh mesh, int node) {
    List<String> outcomes = new ArrayList<>();
    for (JsonNode rollout : mesh.admin(node, "rollouts").get("rollouts")) {
      outcomes.add(
          "%s: %d old, %d new"
              .formatted(
                  rollout.get("phase").asText(),
                  sum(rollout, "old_copies"),
                  sum(rollout, "new_copies")));
    }
    return outcomes;
  }

  private static int sum(JsonNode rollout, String field) {
    return rollout.findValues(field).stream().mapToInt(JsonNode::asInt).sum();
  }
}
