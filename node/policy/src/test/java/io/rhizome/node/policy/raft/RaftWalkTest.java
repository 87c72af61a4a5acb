// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks Raft's invariants over random walks. {@code -Drhizome.walk.seeds=1,2,3} sets the seeds and
 * {@code -Drhizome.walk.steps=10000} the length. A seed reproduces its failure.
 */
@Timeout(1200)
@Tag("slow")
class RaftWalkTest {
  private static final int STEPS = Integer.getInteger("rhizome.walk.steps", 800);

  @TempDir private Path directory;

  /**
   * Seed 25 loses an acknowledged write without {@code StaleEntryGuard}, and seed 104 has two
   * leaders in one term without {@code StepDownGuard}. A change to the order of events or draws
   * needs new seeds that fail in these ways.
   */
  private static List<Long> seeds() {
    String seeds = System.getProperty("rhizome.walk.seeds", "25,104");
    return Arrays.stream(seeds.split(",")).map(Long::parseLong).toList();
  }

  @Test
  void threeVotersKeepRaftsInvariantsUnderRandomFaults() throws Exception {
    for (long seed : seeds()) {
      RaftWalks.walk(seed, STEPS, directory.resolve(String.valueOf(seed)));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "blackout",
        "former leader",
        "full disk",
        "all disks full",
        "start on a full disk",
        "compaction",
        "replay",
        "replay of a snapshot",
        "idle",
        "idle leader is lost",
        "idle leader is cut off",
        "idle links turn slow",
        "broken link",
        "hand-over",
        "all stop",
        "commit notice",
        "minority",
        "outages in turn",
        "promotion",
        "second voter",
        "third voter",
        "clock an hour ahead",
        "clock an hour behind",
        "boots in 1970"
      })
  void allVotersConvergeAfterEachFaultScenario(String scenario) throws Exception {
    assertThat(RaftWalks.scenario(scenario, directory)).contains("acknowledged=");
  }

  @Test
  void theSameSeedGivesTheSameRun() throws Exception {
    String once = RaftWalks.walk(5, 150, directory.resolve("once"));
    String again = RaftWalks.walk(5, 150, directory.resolve("again"));

    assertThat(again).isEqualTo(once).contains("acknowledged=");
  }
}
