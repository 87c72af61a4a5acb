// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A node that is cut off answers its operator, before and after it has given its peers up. */
final class CutOffViewsScenario implements Scenario {
  private static final int ASKED = 2;
  private static final Duration LIMIT = Duration.ofSeconds(20);
  private static final List<Integer> PAUSE_SECONDS = List.of(0, 10, 30, 60);
  private static final List<String> COMMANDS = List.of("node ls", "status");
  private static final List<String> PATHS =
      List.of("mesh", "reports", "reports?live=true", "events", "placement", "alerts");

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "a", "b", "c")) {
      // The limit for inference must not end a view.
      mesh.node(ASKED).set("request.defaultTimeout=100ms");
      mesh.start();
      askAll(mesh).forEach(CompletableFuture::join);
      suspendAndWake(mesh, 3);
      world.network().links().partition(List.of("node-2"), List.of("node-1", "node-3", "node-4"));
      List<CompletableFuture<Void>> questions = new ArrayList<>();
      for (int seconds : PAUSE_SECONDS) {
        world.pass(Duration.ofSeconds(seconds));
        questions.addAll(askAll(mesh));
      }
      questions.forEach(CompletableFuture::join);
      assertThat(mesh.metric(ASKED, "rhizome_members", "status=\"alive\"")).isEqualTo(1);
    }
  }

  /** The node's late acks must not count as round trips, from which all time-outs derive. */
  private static void suspendAndWake(ScriptedMesh mesh, int node) throws Exception {
    mesh.node(node).program().process().freeze();
    mesh.world().pass(Duration.ofSeconds(40));
    mesh.node(node).program().process().thaw();
    mesh.awaitMembers();
    assertThat(mesh.admin(ASKED, "mesh").findValues("rtt_micros"))
        .isNotEmpty()
        .allMatch(micros -> micros.asLong() < 200_000);
  }

  private static List<CompletableFuture<Void>> askAll(ScriptedMesh mesh) {
    List<CompletableFuture<Void>> questions = new ArrayList<>();
    for (String line : COMMANDS) {
      questions.add(ask(mesh.world(), line, () -> mesh.operate(ASKED, line.split(" ", -1))));
    }
    for (String path : PATHS) {
      questions.add(ask(mesh.world(), path, () -> mesh.admin(ASKED, path)));
    }
    return questions;
  }

  private static CompletableFuture<Void> ask(World world, String name, World.Work question) {
    Duration start = world.now();
    return world.spawn(
        name,
        () -> {
          question.run();
          assertThat(world.now().minus(start)).as(name).isLessThan(LIMIT);
        });
  }
}
