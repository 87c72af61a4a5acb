// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.util.List;

/** Uses a mesh as {@code init} founds it, in which each model gets a standby at another site. */
final class DefaultPlacementScenario implements Scenario {
  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.foundWithDefaultPlacement(world, "a", "b", "a")) {
      mesh.start();
      // A node takes no standby before it has the Placement, so another node would get it.
      for (int i : mesh.all()) {
        mesh.awaitOutput(i, "rhizome-default", "policy", "ls", "Placement");
      }
      unloadAndRemovalReachTheStandby(mesh);
      oldVersionsGoFromTheWholeMeshUnlessPinnedOrNamed(mesh);
      aRolloutCountsNoStandbyAsACopy(mesh);
      aPushWarnsOfWhatWillNotWork(mesh);
      noRequestFailsWhenTheNodeOfThePushIsKilled(mesh);
    }
  }

  private static void unloadAndRemovalReachTheStandby(ScriptedMesh mesh) throws Exception {
    assertThat(push(mesh, "gone").err()).doesNotContain("warning");
    awaitCopies(mesh, 1, "gone", 1, "EVICTED", 2);
    mesh.awaitOutput(3, "node-1 \\(pinned\\), node-2 \\(standby\\)", "placement", "status");

    mesh.operate(1, "model", "unload", "gone");
    awaitCopies(mesh, 2, "gone", 1, "EVICTED");
    mesh.operate(1, "model", "rm", "gone");

    awaitCopies(mesh, 1, "gone", 1, "STORED");
    awaitCopies(mesh, 3, "gone", 1, "STORED");
    mesh.eventually(() -> assertThat(mesh.operate(1, "model", "ls").out()).doesNotContain("gone"));
  }

  private static void oldVersionsGoFromTheWholeMeshUnlessPinnedOrNamed(ScriptedMesh mesh)
      throws Exception {
    for (int version = 1; version <= 5; version++) {
      push(mesh, "daily", "--version", Integer.toString(version));
    }
    mesh.operate(1, "model", "pin", "daily", "--model-version", "1");
    mesh.apply(1, "{kind: Model, name: frozen, spec: {model: daily, versions: [2]}}");
    awaitCopies(mesh, 1, "daily", 5, "EVICTED", 2);

    assertThat(mesh.operate(3, "model", "gc", "--old-versions", "--everywhere").out().lines())
        .filteredOn(line -> line.startsWith("node-1: deleted daily"))
        .containsExactly("node-1: deleted daily version 3");

    mesh.operate(3, "model", "unload", "daily", "--everywhere");
    mesh.operate(3, "model", "rm", "daily", "--everywhere");
    mesh.eventually(() -> assertThat(mesh.operate(3, "model", "ls").out()).doesNotContain("daily"));
    assertThat(mesh.tryToOperate(3, "model", "rm", "daily", "--everywhere").err())
        .contains("no node that is up has 'daily'");
  }

  private static void aRolloutCountsNoStandbyAsACopy(ScriptedMesh mesh) throws Exception {
    push(mesh, "tried");
    awaitCopies(mesh, 1, "tried", 1, "EVICTED", 2);
    mesh.operate(1, "rollout", "start", "tried");

    mesh.eventually(() ->
        assertThat(mesh.admin(1, "rollouts").findValuesAsText("old_copies"))
            .filteredOn(copies -> !copies.equals("0"))
            .containsExactly("1"));
    mesh.operate(1, "policy", "rm", "Rollout/tried");
  }

  private static void aPushWarnsOfWhatWillNotWork(ScriptedMesh mesh) throws Exception {
    mesh.apply(
        1,
        """
        {kind: Route, name: abroad, spec: {models: abroad, residencyZones: [eu]}}
        ---
        {kind: Placement, name: default, spec: {model: twice, replicas: {min: 2}}}
        """);
    mesh.eventually(() ->
        assertThat(push(mesh, "abroad", "--version", "1").err())
            .contains("a Route's residency zones"));
    assertThat(mesh.operate(1, "placement", "status").out())
        .containsPattern("abroad +1 +rhizome-default +0 ")
        .contains("does not count on node-1");

    push(mesh, "twice");
    awaitCopies(mesh, 1, "twice", 1, "READY", 1, 2);
    assertThat(push(mesh, "twice").err()).contains("version 1 has 2 copies", "rollout");
    assertThat(mesh.operate(1, "placement", "status").out())
        .contains("'twice' version 2 is not placed");

    mesh.operate(1, "policy", "rm", "Placement/rhizome-default");
    mesh.eventually(() ->
        assertThat(push(mesh, "alone", "--version", "1").err())
            .contains("one copy", "rhizome placement default"));
    mesh.operate(1, "placement", "default");
    awaitCopies(mesh, 1, "alone", 1, "EVICTED", 2);
  }

  private static void noRequestFailsWhenTheNodeOfThePushIsKilled(ScriptedMesh mesh)
      throws Exception {
    Digits digits = new Digits(mesh);
    digits.push(1);
    awaitCopies(mesh, 3, Digits.MODEL, 1, "EVICTED", 2);

    try (SteadyLoad load = new SteadyLoad(mesh.world(), digits, 3)) {
      load.awaitAnswers(20);
      mesh.kill(1);
      load.awaitAnswers(200);
    }

    mesh.eventually(() ->
        assertThat(List.of("READY", "EVICTED"))
            .as("a second copy")
            .anyMatch(state -> mesh.copies(3, Digits.MODEL, 1, state).contains(3)));
  }

  private static Program push(ScriptedMesh mesh, String model, String... options) {
    return mesh.pushBuiltIn(1, "echo", model, options);
  }

  private static void awaitCopies(
      ScriptedMesh mesh, int asked, String model, long version, String state, Integer... nodes)
      throws Exception {
    mesh.eventually(() ->
        assertThat(mesh.copies(asked, model, version, state))
            .as("%s %d %s", model, version, state)
            .containsExactly(nodes));
  }
}
