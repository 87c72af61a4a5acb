// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * Counts how often the threads of three idle nodes with one model wake up, and checks that
 * placement acts at once after a sleep.
 */
final class IdleScenario implements Scenario {
  private static final Duration SETTLING = Duration.ofSeconds(40);
  private static final Duration WINDOW = Duration.ofSeconds(60);

  /** Shorter than a sleep. */
  private static final Duration REACTION = Duration.ofSeconds(6);

  /**
   * The leader has about 40 turns a second. That is not the figure of {@code deploy/bench idle}:
   * these nodes use multicast DNS, and the JDK's selector in place of epoll.
   */
  private static final double MAX_WAKE_UPS_PER_SECOND = 50;

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.foundWithDefaultPlacement(world, "a", "a", "a")) {
      mesh.start();
      new Digits(mesh).push(1);
      world.pass(SETTLING);
      List<Long> before = mesh.all().stream().map(i -> wakeUps(mesh, i)).toList();

      world.pass(WINDOW);

      assertThat(mesh.all())
          .extracting(i -> (wakeUps(mesh, i) - before.get(i - 1)) / (double) WINDOW.toSeconds())
          .as("wake-ups a second")
          .allMatch(rate -> rate <= MAX_WAKE_UPS_PER_SECOND);

      assertThat(mesh.copies(1, Digits.MODEL, 1, "READY")).containsExactly(1);
      assertThat(mesh.copies(1, Digits.MODEL, 1, "EVICTED")).hasSize(1);
      mesh.apply(1, "{kind: Placement, name: two, spec: {model: digits, replicas: {min: 2}}}");
      assertThat(world.await(REACTION, () -> holders(mesh).size() == 2))
          .as("after a new policy")
          .isTrue();

      world.pass(SETTLING);
      int lost = Collections.max(holders(mesh));
      mesh.kill(lost);
      mesh.eventually(() -> assertThat(holders(mesh)).doesNotContain(lost));
      assertThat(world.await(REACTION, () -> holders(mesh).size() == 2))
          .as("after a holder's death")
          .isTrue();
    }
  }

  private static List<Integer> holders(ScriptedMesh mesh) {
    return mesh.copies(1, Digits.MODEL, 1, "READY");
  }

  private static long wakeUps(ScriptedMesh mesh, int i) {
    return mesh.node(i).program().process().wakeUps();
  }
}
