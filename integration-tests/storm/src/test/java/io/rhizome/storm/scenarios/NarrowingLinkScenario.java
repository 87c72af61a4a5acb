// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.simulator.SimUplink;
import io.rhizome.storm.world.Mesh;
import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/**
 * A site changes from a cable to a satellite, so all its pings come late. The nodes do not fill the
 * link with probes, and no request fails.
 */
final class NarrowingLinkScenario implements Scenario {
  private static final long BYTES_PER_SECOND = 32_000;
  private static final int REQUESTS_PER_SECOND = 8;
  private static final List<Integer> HOLDERS = List.of(1, 3, 5);
  private static final String REQUEST =
      """
      {"inputs": [{"name": "x", "datatype": "FP32", "shape": [1], "data": [1]}]}
      """;
  private static final String PIPELINE =
      """
      kind: Pipeline
      name: far
      spec:
        site: c
        source: {mqtt: "mqtt://127.0.0.1:1", topic: far, fields: [x]}
        steps: [{model: at-5}]
      """;

  private final List<CompletableFuture<Void>> requests = new ArrayList<>();

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "a", "b", "b", "c", "c")) {
      mesh.start();
      for (int holder : HOLDERS) {
        mesh.pushBuiltIn(holder, "echo", "at-" + holder);
        mesh.awaitHolders("at-" + holder, 1);
      }
      Random random = world.random("requests");
      send(mesh, random, 10);

      SimUplink uplink = mesh.mesh().uplink("c");
      uplink.bandwidth(Byte.SIZE * BYTES_PER_SECOND, Duration.ofSeconds(1));
      uplink.delay(Duration.ofMillis(450));
      uplink.loss(0.02);
      send(mesh, random, 25);
      long before = uplink.bytes();
      send(mesh, random, 10);
      long offered = uplink.bytes() - before;
      requests.forEach(CompletableFuture::join);
      placementDoesNotWaitForASilentNode(mesh);
      pipelineCommandsOutlastASilentSite(mesh);
      uplink.bandwidth(0, Duration.ZERO);
      uplink.delay(Mesh.UPLINK_DELAY);
      uplink.loss(0);

      assertThat(offered).as("bytes in 10 s").isLessThan(10 * BYTES_PER_SECOND);
    }
  }

  /** A call across the satellite outlasts the deadline of the command. */
  private static void placementDoesNotWaitForASilentNode(ScriptedMesh mesh) {
    mesh.node(5).program().process().freeze();
    assertThat(mesh.operate(1, "placement", "status").out())
        .contains("node-5 takes no copies: unreachable");
    mesh.node(5).program().process().thaw();
  }

  private static void pipelineCommandsOutlastASilentSite(ScriptedMesh mesh) throws Exception {
    mesh.apply(1, PIPELINE);
    mesh.world().pass(Duration.ofSeconds(10));
    List<Integer> site = List.of(5, 6);
    site.forEach(i -> mesh.node(i).program().process().freeze());

    Program tail = mesh.mesh().startCommand(mesh.node(1), "pipeline", "tail", "far");
    assertThat(mesh.operate(1, "pipeline", "status").out())
        .contains("far", "unowned", "does not answer");
    mesh.eventually(() -> assertThat(tail.err()).contains("waiting: "));
    assertThat(tail.isRunning()).as("%s", tail).isTrue();

    mesh.node(1).program().process().freeze();
    assertThat(tail.await(ScriptedMesh.LIMIT).err()).contains("no answer from");
    mesh.node(1).program().process().thaw();
    site.forEach(i -> mesh.node(i).program().process().thaw());
  }

  private void send(ScriptedMesh mesh, Random random, int seconds) {
    World world = mesh.world();
    for (int i = 0; i < seconds * REQUESTS_PER_SECOND; i++) {
      int entry = 1 + random.nextInt(mesh.all().size());
      String model = "at-" + HOLDERS.get(random.nextInt(HOLDERS.size()));
      requests.add(
          world.spawn(
              "client",
              () -> ScriptedMesh.succeeded(mesh.infer(entry, model, REQUEST, ScriptedMesh.LIMIT))));
      world.pass(Duration.ofSeconds(1).dividedBy(REQUESTS_PER_SECOND));
    }
  }
}
