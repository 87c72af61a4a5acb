// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import io.rhizome.storm.jvm.VirtualProcess;
import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Supplier;

/**
 * Stops only the gossip thread of a pipeline's owner. Its peers declare it dead, but still get its
 * claims, so none of them may take the broker's session.
 *
 * @param reader gives the node to which the broker sent the pipeline's latest message, if that is
 *     recent
 */
record StalledGossip(Supplier<Optional<MeshNode>> reader) implements Fault {
  /** Covers gossip's suspicion, and then the lease of the owner's last claim. */
  private static final Duration STALL = Duration.ofSeconds(40);

  /** Records and ends its outage itself, so it returns none. */
  @Override
  public Optional<Outage> strike(Stage stage, Random random) throws Exception {
    World world = stage.world();
    Duration start = world.now();
    MeshNode owner = reader.get().filter(stage.untouched()::contains).orElse(null);
    if (owner == null
        || stage.at(owner.site()).size() < 2
        || !stage.outagesSince(start).isEmpty()) {
      return Optional.empty();
    }
    // The owner cannot learn of a node that joins meanwhile, so that node gets no claims.
    List<MeshNode> site = stage.at(owner.site());
    VirtualProcess process = owner.program().process();
    process.freezeThreads("rhizome-gossip");
    Outage stall = new Outage("gossip", "the gossip of " + owner + " stalls", process::thaw);
    stage.record(stall.stops(List.of(owner)));
    boolean moved = world.await(STALL, () -> !reader.get().orElse(owner).equals(owner));
    if (stage.outagesSince(start).equals(List.of(stall)) && stage.members().containsAll(site)) {
      if (moved && site.contains(reader.get().orElseThrow())) {
        world.violation(
            "a pipeline stays with an owner that claims it",
            reader.get().orElseThrow() + " took it from " + owner);
      } else if (!moved && stage.isStormy() && allMissAMember(stage)) {
        world.reached("an owner that gossip has declared dead keeps its pipeline");
      }
    }
    stall.end(world);
    return Optional.empty();
  }

  private static boolean allMissAMember(Stage stage) {
    return stage.running().stream()
        .allMatch(peer -> Members.countAlive(stage, peer) == stage.members().size() - 1);
  }
}
