// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Random;

/**
 * The links from an entry to its two holders fail in turn, one way or both, each within a second of
 * the last one's end. No request fails or waits long. Then the entry is cut off, and still answers
 * its operator.
 */
final class LinkFlapScenario implements Scenario {
  private static final int FAULTS = 16;

  /** Leaves room for every seed. The benchmark's row {@code flap} measures the usual time. */
  private static final Duration SLOWEST = Duration.ofSeconds(3);

  private static final Duration OPERATOR_WAIT = Duration.ofSeconds(6);

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "b", "c")) {
      mesh.start();
      Digits digits = new Digits(mesh);
      digits.push(2);
      mesh.awaitHolders(Digits.MODEL, 1);
      mesh.operate(3, "model", "load", Digits.MODEL);
      mesh.awaitHolders(Digits.MODEL, 2);

      Duration slowest;
      Random random = world.random("flaps");
      String entry = mesh.node(1).name();
      try (SteadyLoad load = new SteadyLoad(world, digits, 1)) {
        load.awaitAnswers(40);
        for (int fault = 0; fault < FAULTS; fault++) {
          String holder = mesh.node(2 + fault % 2).name();
          int kind = random.nextInt(3);
          world.journal().note("cuts the link to " + holder + ", kind " + kind);
          if (kind != 0) {
            world.network().links().cutOneWay(entry, holder);
          }
          if (kind != 1) {
            world.network().links().cutOneWay(holder, entry);
          }
          world.pass(Duration.ofMillis(1_000 + random.nextInt(3_000)));
          world.network().links().heal();
          world.pass(Duration.ofMillis(random.nextBoolean() ? 1 : random.nextInt(1_000)));
        }
        load.awaitAnswers(10);
        slowest = load.slowest();
      }
      world.journal().note("the slowest request took " + slowest);

      world
          .network()
          .links()
          .partition(List.of(entry), List.of(mesh.node(2).name(), mesh.node(3).name()));
      Duration cut = world.now();
      assertThat(mesh.operate(1, "node", "ls").out()).contains("node-3");
      assertThat(world.now().minus(cut)).as("the wait for the nodes").isLessThan(OPERATOR_WAIT);
      Duration asked = world.now();
      assertThat(mesh.admin(1, "reports?live=true").get("missing")).isNotEmpty();
      assertThat(world.now().minus(asked))
          .as("the wait for the report")
          .isLessThan(OPERATOR_WAIT.multipliedBy(2));
      assertThat(slowest).as("the slowest request").isLessThan(SLOWEST);
    }
  }
}
