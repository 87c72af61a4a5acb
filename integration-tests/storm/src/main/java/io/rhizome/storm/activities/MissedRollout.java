// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import io.rhizome.storm.faults.ProcessFaults;
import io.rhizome.storm.models.LoadedVersions;
import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/**
 * A holder of the old version loses its power as its drain begins, and misses the upgrade. It may
 * not load the new version when it returns, and must give up the old one all the same. No other
 * fault begins meanwhile.
 */
record MissedRollout(Upgrade upgrade) implements Fault {
  private static final Duration VERDICT_LIMIT = Duration.ofMinutes(4);
  private static final Duration UNLOAD_LIMIT = Duration.ofSeconds(60);
  private static final Duration PAUSE = Duration.ofSeconds(5);

  /** Records and ends its outages itself, so it returns none. */
  @Override
  public Optional<Outage> strike(Stage stage, Random random) throws Exception {
    World world = stage.world();
    if (!upgrade.isStillToWin() || !stage.outages().isEmpty()) {
      return Optional.empty();
    }
    // The permanent nodes run the upgrade's commands.
    MeshNode node =
        stage.untouched().stream()
            .filter(one -> !stage.permanent().contains(one) && hasOldVersion(stage, one))
            .findFirst()
            .orElse(null);
    if (node == null) {
      return Optional.empty();
    }
    Outage drain = new Outage("pause", node + " is drained", () -> undoDrain(stage, node));
    stage.record(drain.stops(List.of(node)));
    // The command gives up before the copies have moved, and the node stays drained.
    stage.mesh().operate(node, "node", "drain", "--timeout", "1s");
    Outage absence = stage.record(ProcessFaults.cutPower(stage, List.of(node), random));
    Duration end = world.now().plus(VERDICT_LIMIT);
    while (stage.isStormy() && world.now().compareTo(end) < 0 && !upgrade.hasCompleted()) {
      world.pass(PAUSE);
    }
    boolean missed = upgrade.hasCompleted();
    absence.end(world);
    if (missed) {
      checkUnload(stage, node, List.of(drain, absence));
    }
    drain.end(world);
    return Optional.empty();
  }

  private static void checkUnload(Stage stage, MeshNode node, List<Outage> own) {
    World world = stage.world();
    Duration back = world.now();
    world.pass(UNLOAD_LIMIT);
    if (own.containsAll(stage.outagesSince(back)) && stage.members().contains(node)) {
      world.reached("a drained node has missed a rollout");
      if (hasOldVersion(stage, node)) {
        world.violation("a drained node gives up the version that lost", node.name());
      }
    }
  }

  private static boolean hasOldVersion(Stage stage, MeshNode node) {
    return LoadedVersions.seenBy(stage, node, Upgrade.OLD.name())
        .contains(new LoadedVersions.Copy(node.name(), 1));
  }

  /** Leaves a node drained that an operator takes out meanwhile. */
  private static void undoDrain(Stage stage, MeshNode node) {
    if (stage.members().contains(node)) {
      Program undo = stage.mesh().operate(node, "node", "drain", "--undo");
      if (stage.members().contains(node)) {
        undo.orThrow();
      }
    }
  }
}
