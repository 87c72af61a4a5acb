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
import java.util.function.LongSupplier;

/**
 * All nodes lose power just after a change of policy, and one returns alone. It has only its own
 * disk to learn of the change from. Any node must keep the deletion of a key, and a voter must keep
 * every change.
 */
record LoneRestart(Ledger ledger, PolicyWatch watch) implements Fault {
  private static final Duration CHANGE_WAIT = Duration.ofSeconds(45);

  @Override
  public Optional<Outage> strike(Stage stage, Random random) throws Exception {
    boolean ofVoter = random.nextBoolean();
    LongSupplier changes =
        () -> ofVoter ? ledger.newestAt(stage.world().now()) : ledger.deletedKeys().size();
    long before = changes.getAsLong();
    if (!stage.world().await(CHANGE_WAIT, () -> changes.getAsLong() > before)) {
      return Optional.empty();
    }
    stage.untouched().forEach(watch::look);
    List<MeshNode> others = new ArrayList<>(stage.members());
    List<MeshNode> choices = others.stream().filter(node -> !ofVoter || watch.votes(node)).toList();
    MeshNode lone = Stage.pick(choices, random).orElse(null);
    if (lone == null || !stage.isStormy() || !stage.untouched().containsAll(others)) {
      return Optional.empty();
    }
    others.remove(lone);
    Outage brief = stage.record(ProcessFaults.cutPower(stage, List.of(lone), random));
    Outage lasting = ProcessFaults.cutPower(stage, others, random);
    var _ = stage.world().spawn("lone-restart", () -> brief.end(stage.world()));
    return Optional.of(lasting);
  }
}
