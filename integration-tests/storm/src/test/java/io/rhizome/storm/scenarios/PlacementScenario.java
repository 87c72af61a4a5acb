// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;

/** Five nodes place a model from one document, while load moves and nodes die. No request fails. */
final class PlacementScenario implements Scenario {
  private static final String POLICY =
      "{kind: Placement, name: digits, spec: {model: 'dig*', replicas: {min: 2, max: 2}}}";

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "b", "c", "d", "e")) {
      mesh.start();
      Digits digits = new Digits(mesh);
      digits.push(1);
      aDocumentAddsACopy(mesh);
      copiesFollowLoadAndSurviveNodeLoss(mesh, digits);
    }
  }

  private static void aDocumentAddsACopy(ScriptedMesh mesh) throws Exception {
    mesh.awaitHolders(Digits.MODEL, 1);
    Path file = Files.writeString(mesh.world().directory().resolve("placement.yaml"), POLICY);
    assertThat(mesh.operate(2, "placement", "plan", "-f", file.toString()).out())
        .containsPattern("load +digits +1 +node-\\d +there are fewer copies than the minimum");
    assertThat(mesh.operate(2, "placement", "status").out()).contains("policy has no Placement");
    mesh.apply(2, POLICY);
    mesh.awaitHolders(Digits.MODEL, 2);
    assertThat(mesh.operate(2, "placement", "status").out()).contains("node-1 (pinned)");
    mesh.operate(1, "model", "unpin", Digits.MODEL);
  }

  private static void copiesFollowLoadAndSurviveNodeLoss(ScriptedMesh mesh, Digits digits)
      throws Exception {
    List<Integer> first = awaitCopies(mesh, 1, holders -> true);
    int entry = first.contains(5) ? 4 : 5;
    try (SteadyLoad load = new SteadyLoad(mesh.world(), digits, first.get(1))) {
      load.awaitAnswers(50);
    }
    try (SteadyLoad load = new SteadyLoad(mesh.world(), digits, entry)) {
      mesh.eventually(() -> assertThat(load.servers()).contains(entry));

      first.forEach(mesh::kill);
      awaitCopies(mesh, entry, holders -> Collections.disjoint(holders, first));

      // After the drain, the entry's clients depend on the holder that dies next.
      assertThat(mesh.operate(entry, "node", "drain").out()).contains("drained");
      mesh.kill(awaitCopies(mesh, entry, holders -> !holders.contains(entry)).get(0));
      load.awaitAnswers(200);
    }
  }

  /** Waits for exactly two warm copies on nodes that meet a condition, and returns those nodes. */
  private static List<Integer> awaitCopies(
      ScriptedMesh mesh, int asked, Predicate<List<Integer>> condition) throws Exception {
    List<Integer> holders = new ArrayList<>();
    mesh.eventually(() -> {
      holders.clear();
      for (JsonNode copy : mesh.json(asked, "placement", "status").at("/models/0/copies")) {
        if (copy.path("state").asText().equals("READY")) {
          holders.add(ScriptedMesh.number(copy.path("node").asText()));
        }
      }
      assertThat(holders).hasSize(2).matches(_ -> condition.test(holders));
    });
    return holders;
  }
}
