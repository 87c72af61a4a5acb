// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.storm.models.LinearModel;
import io.rhizome.storm.models.LoadedVersions;
import io.rhizome.storm.models.PlainModel;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Rolls out a new version of a model of several chunks, in two waves. The rollout must complete at
 * all nodes. In a quarter of the seeds it compares the answers, which differ, and must be reverted.
 */
final class Upgrade {
  private static final int PADDING_BYTES = 2_500_000;
  static final LinearModel OLD = new LinearModel("large", 4, PADDING_BYTES);
  static final LinearModel NEW = new LinearModel("large", 5, PADDING_BYTES);

  private static final Duration MEAN_START = Duration.ofMinutes(1);
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(15);

  /** The attempts of a command that may fail after the storm, while the mesh recovers. */
  private static final int CALM_ATTEMPTS = 8;

  /** A copy at another site is 14 times slower than one at the entry, so latency gets room. */
  private static final String ROLLOUT =
      """
      kind: Rollout
      name: large
      spec:
        from: 1
        to: 2
        waves: [{sites: [%s]}]
        percent: 50
        duration: 20s
        minRequests: 10
        maxLatencyRatio: 1000
        skipAfter: 90s
      """;

  private final Stage stage;
  private final Random random;
  private final boolean compares;
  private boolean begun;
  private String firstSite = "";

  private interface Command {
    Program run(MeshNode via) throws IOException;
  }

  Upgrade(Stage stage) {
    this.stage = stage;
    random = stage.world().random("upgrade");
    compares = random.nextInt(4) == 0;
  }

  /** The version that all nodes must serve in the end. */
  LinearModel winner() {
    return compares ? OLD : NEW;
  }

  /** Returns whether the upgrade has yet to begin, and will not be reverted. */
  boolean isStillToWin() {
    return !begun && !compares;
  }

  /** Returns whether a node that runs the upgrade's commands knows that the new version has won. */
  boolean hasCompleted() {
    return stage
        .mesh()
        .admin(PlainModel.holders(stage).get(0), "rollouts")
        .filter(answer -> answer.at("/rollouts/0/phase").asText().equals("COMPLETED"))
        .isPresent();
  }

  void run() throws IOException {
    stage.world().await(Stage.around(MEAN_START, random), () -> !stage.isStormy());
    begun = true;
    applyRollout(Stage.pick(stage.mesh().sites(), random).orElseThrow());
    insist(via -> NEW.push(stage, via, "--model-version", "2"));
    if (!stage.outages().isEmpty()) {
      stage.world().reached("a rollout begins during a fault");
    }
  }

  private void applyRollout(String site) throws IOException {
    firstSite = site;
    String rollout = ROLLOUT.formatted(site) + (compares ? "  compare: {percent: 100}\n" : "");
    insist(via -> stage.mesh().apply(via, rollout));
  }

  /** A rollout waits for its operator if all nodes of its first wave have left the mesh. */
  private void replaceEmptyWave() throws IOException {
    MeshNode via = PlainModel.holders(stage).get(0);
    if (stage.members().stream().noneMatch(node -> node.site().equals(firstSite))
        && stage
            .mesh()
            .admin(via, "rollouts")
            .filter(answer -> answer.toString().contains("take it out of spec.waves"))
            .isPresent()) {
      stage.world().reached("a site that is gone is taken out of a rollout");
      applyRollout(via.site());
    }
  }

  /** Repeats a command until it succeeds, through nodes that never leave the mesh. */
  private void insist(Command command) throws IOException {
    World world = stage.world();
    int calmAttempts = 0;
    while (true) {
      Program attempt = command.run(Stage.pick(PlainModel.holders(stage), random).orElseThrow());
      if (attempt.succeeded()) {
        return;
      }
      if (!stage.isStormy() && ++calmAttempts == CALM_ATTEMPTS) {
        attempt.orThrow();
      }
      world.pass(RETRY_PAUSE);
    }
  }

  /** Returns the nodes that lack the right verdict, or still have the version that lost. */
  List<String> unmet() throws IOException {
    replaceEmptyWave();
    List<String> unmet = new ArrayList<>();
    String verdict = compares ? "REVERTED" : "COMPLETED";
    for (MeshNode node : stage.members()) {
      JsonNode answer = stage.mesh().admin(node, "rollouts").orElse(null);
      if (answer == null || !answer.at("/rollouts/0/phase").asText().equals(verdict)) {
        unmet.add("the rollout is not " + verdict + " at " + node + ": " + answer);
      }
    }
    int loser = compares ? 2 : 1;
    LoadedVersions.seenBy(stage, PlainModel.holders(stage).get(0), OLD.name()).stream()
        .filter(copy -> copy.version() == loser)
        .forEach(copy -> unmet.add("the version that lost is still loaded: " + copy));
    return unmet;
  }
}
