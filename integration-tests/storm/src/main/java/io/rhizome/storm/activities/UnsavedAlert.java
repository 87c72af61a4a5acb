// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import io.rhizome.storm.faults.DiskFaults;
import io.rhizome.storm.faults.ProcessFaults;
import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Predicate;

/**
 * Lets a node send an alert while its disk is read-only, and cuts its power just after the disk has
 * recovered. The node must have saved the alert by then, because it may be the only one that can
 * resolve it.
 *
 * @param hasOpenAlert tells whether a node has sent an alert that is not resolved
 */
record UnsavedAlert(Predicate<MeshNode> hasOpenAlert) implements Fault {
  private static final Duration NOTICE_LIMIT = Duration.ofSeconds(90);

  /** Waiting state is saved within a second. */
  private static final Duration SAVE_TIME = Duration.ofMillis(1_500);

  @Override
  public Optional<Outage> strike(Stage stage, Random random) throws Exception {
    World world = stage.world();
    MeshNode node = Stage.pick(stage.untouched(), random).orElse(null);
    if (node == null || hasOpenAlert.test(node)) {
      return Optional.empty();
    }
    Outage disk = stage.record(DiskFaults.makeReadOnly(node));
    world.await(NOTICE_LIMIT, () -> hasOpenAlert.test(node) || !stage.isStormy());
    world.pass(Stage.around(Duration.ofSeconds(5), random));
    disk.end(world);
    world.pass(SAVE_TIME);
    if (!stage.isStormy() || !hasOpenAlert.test(node) || !stage.untouched().contains(node)) {
      return Optional.empty();
    }
    world.reached("a node loses its power just after its disk has recovered");
    return Optional.of(ProcessFaults.cutPower(stage, List.of(node), random));
  }
}
