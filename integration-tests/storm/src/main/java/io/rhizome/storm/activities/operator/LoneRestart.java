// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities.operator;

import io.rhizome.storm.faults.ProcessFaults;
import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/**
 * All nodes lose power just after a key was deleted, and one returns alone. It has only its own
 * disk to learn of the deletion from.
 */
record LoneRestart(Ledger ledger, PolicyWatch watch) implements Fault {
  private static final Duration DELETION_WAIT = Duration.ofSeconds(45);

  @Override
  public Optional<Outage> strike(Stage stage, Random random) throws Exception {
    int deleted = ledger.deletedKeys().size();
    if (!stage.world().await(DELETION_WAIT, () -> ledger.deletedKeys().size() > deleted)) {
      return Optional.empty();
    }
    stage.untouched().forEach(watch::look);
    List<MeshNode> others = new ArrayList<>(stage.members());
    if (!stage.isStormy() || !stage.untouched().containsAll(others)) {
      return Optional.empty();
    }
    MeshNode lone = others.remove(random.nextInt(others.size()));
    Outage brief = stage.record(ProcessFaults.cutPower(stage, List.of(lone), random));
    Outage lasting = ProcessFaults.cutPower(stage, others, random);
    var unused = stage.world().spawn("lone-restart", () -> brief.end(stage.world()));
    return Optional.of(lasting);
  }
}
