// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/** Uses a mesh as {@code init} founds it, without a document. The last test kills a node. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class DefaultPlacementIT {
  private static final Duration LIMIT = Duration.ofSeconds(90);
  private static final List<String> SITES = List.of("north", "south", "north");

  private final Checkout checkout = Checkout.find();
  private LocalMesh mesh;

  @BeforeAll
  void start() throws Exception {
    mesh =
        LocalMesh.withDefaultPlacement(
            checkout, SITES.size(), SITES, PortPlan.free(SITES.size(), new Random()));
    mesh.useQuickJit();
    mesh.startAll();
    mesh.awaitMembers();
    // A node takes no standby before it has the Placement, so another node would get it.
    for (int node = 1; node <= SITES.size(); node++) {
      awaitDefaultPlacement(node);
    }
  }

  private void awaitDefaultPlacement(int node) {
    eventually(
        () ->
            assertThat(mesh.tryToOperate(node, "get", "Placement").out())
                .contains("rhizome-default"));
  }

  @AfterAll
  void stop() {
    mesh.close();
  }

  private Command push(int node, String model, String... options) throws Exception {
    List<String> words =
        new ArrayList<>(List.of("model", "push", "--engine", "echo", "--name", model));
    words.addAll(List.of("--input", "x:FP32[-1]", "--output", "y:FP32[-1]"));
    words.addAll(List.of(options));
    return mesh.operate(node, words.toArray(String[]::new));
  }

  private static void eventually(ThrowingRunnable assertion) {
    Awaitility.await().atMost(LIMIT).pollInterval(Duration.ofMillis(300)).untilAsserted(assertion);
  }

  private void awaitCopies(int asked, String model, long version, String state, Integer... nodes) {
    eventually(
        () ->
            assertThat(mesh.copies(asked, model, version, state))
                .as("%s %d %s", model, version, state)
                .containsExactly(nodes));
  }

  @Test
  @Order(1)
  void unloadAndRemovalReachTheStandby() throws Exception {
    assertThat(push(1, "gone").err()).doesNotContain("warning");
    awaitCopies(1, "gone", 1, "EVICTED", 2);
    eventually(
        () ->
            assertThat(mesh.ask(3, "placement", "status").out())
                .contains("node-1 (pinned), node-2 (standby)"));

    mesh.operate(1, "model", "unload", "gone");
    awaitCopies(2, "gone", 1, "EVICTED");
    mesh.operate(1, "model", "rm", "gone");

    awaitCopies(1, "gone", 1, "STORED");
    awaitCopies(3, "gone", 1, "STORED");
    eventually(() -> assertThat(mesh.ask(1, "model", "ls").orThrow().out()).doesNotContain("gone"));
  }

  @Test
  @Order(2)
  void oldVersionsGoFromTheWholeMeshUnlessPinnedOrNamed() throws Exception {
    for (int version = 1; version <= 5; version++) {
      push(1, "daily", "--version", Integer.toString(version));
    }
    mesh.operate(1, "pin", "daily", "--model-version", "1");
    apply("{kind: Model, name: frozen, spec: {model: daily, versions: [2]}}");
    awaitCopies(1, "daily", 5, "EVICTED", 2);

    assertThat(
            mesh.operate(3, "model", "gc", "--old-versions", "--everywhere")
                .out()
                .lines()
                .filter(line -> line.startsWith("node-1: deleted daily")))
        .containsExactly("node-1: deleted daily version 3");

    mesh.operate(3, "model", "unload", "daily", "--everywhere");
    mesh.operate(3, "model", "rm", "daily", "--everywhere");
    Awaitility.await()
        .atMost(LIMIT)
        .until(() -> !mesh.ask(3, "model", "ls").out().contains("daily"));
    assertThat(mesh.tryToOperate(3, "model", "rm", "daily", "--everywhere").err())
        .contains("no node that is up has 'daily'");
  }

  @Test
  @Order(3)
  void aPushWarnsOfWhatWillNotWork() throws Exception {
    apply(
        """
        {kind: Route, name: abroad, spec: {models: abroad, residencyZones: [eu]}}
        ---
        {kind: Placement, name: default, spec: {model: twice, replicas: {min: 2}}}
        """);
    eventually(
        () ->
            assertThat(push(1, "abroad", "--version", "1").err())
                .contains("a Route's residency zones"));
    assertThat(mesh.ask(1, "placement", "status").out())
        .containsPattern("abroad +1 +rhizome-default +0 ")
        .contains("does not count on node-1");

    push(1, "twice");
    awaitCopies(1, "twice", 1, "READY", 1, 2);
    assertThat(push(1, "twice").err()).contains("version 1 has 2 copies", "rollout");
    assertThat(mesh.ask(1, "placement", "status").out())
        .contains("'twice' version 2 is not placed");

    mesh.operate(1, "delete", "Placement/rhizome-default");
    eventually(
        () ->
            assertThat(push(1, "alone", "--version", "1").err())
                .contains("one copy", "rhizome placement default"));
    mesh.operate(1, "placement", "default");
    awaitCopies(1, "alone", 1, "EVICTED", 2);
  }

  private void apply(String yaml) throws Exception {
    mesh.operate(
        1,
        "apply",
        "-f",
        Files.writeString(mesh.directory().resolve("applied.yaml"), yaml).toString());
  }

  @Test
  @Order(4)
  void noRequestFailsWhenTheNodeOfThePushIsKilled() throws Exception {
    mesh.pushDigits(1, checkout.root().resolve("deploy/models/digits.onnx"), Digits.MODEL);
    awaitCopies(3, Digits.MODEL, 1, "EVICTED", 2);

    SteadyLoad.Entry client;
    try (SteadyLoad load = new SteadyLoad(Digits.read(checkout.digitsTest()))) {
      client = load.enter(mesh.client(3), 2, false);
      SteadyLoad.awaitAnswers(List.of(client), 20, LIMIT);
      mesh.node(1).kill();
      SteadyLoad.awaitAnswers(List.of(client), 200, LIMIT);
    }

    assertThat(client.failures()).isEmpty();
    Awaitility.await("a second copy")
        .atMost(LIMIT)
        .until(
            () ->
                mesh.copies(3, Digits.MODEL, 1, "READY").contains(3)
                    || mesh.copies(3, Digits.MODEL, 1, "EVICTED").contains(3));
  }
}
