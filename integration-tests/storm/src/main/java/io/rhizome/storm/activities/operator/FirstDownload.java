// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities.operator;

import io.rhizome.simulator.SimNetwork;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Random;

/**
 * Kills a new node while it downloads policy over a thin link, and starts it out of its peers'
 * reach. It must take no key under a part of policy, in which a deleted key may still be valid.
 *
 * @param leastVersion a version that was acknowledged before the node joined
 */
record FirstDownload(Stage stage, MeshNode node, long leastVersion) {
  private static final long BITS_PER_SECOND = 32_000;
  private static final long QUEUE_BYTES = 64_000;

  /** The handshakes and the history of a storm take some seconds each on that link. */
  private static final Duration MEAN_DOWNLOAD_TIME = Duration.ofSeconds(7);

  private static final Duration TIME_ALONE = Duration.ofSeconds(10);

  /** Leaves the node stopped, and its link whole. */
  void interrupt(Random random) throws Exception {
    World world = stage.world();
    SimNetwork links = world.network().links();
    Outage outage =
        stage.record(
            new Outage(
                    "process",
                    node + " is killed during its first download",
                    () -> links.lossIn(node.name(), 0))
                .stops(List.of(node)));
    links.bandwidth(node.name(), BITS_PER_SECOND, QUEUE_BYTES);
    runFor(Stage.around(MEAN_DOWNLOAD_TIME, random));
    links.bandwidth(node.name(), 0, 0);
    links.lossIn(node.name(), 1);
    runFor(TIME_ALONE);
    outage.end(world);
    world.reached("a node is killed during its first download");
  }

  private void runFor(Duration time) {
    node.start();
    stage.world().pass(time);
    stage
        .mesh()
        .admin(node, "policy/status")
        .filter(status -> status.path("version").asLong() < leastVersion)
        .ifPresent(status ->
            stage
                .world()
                .violation(
                    "a node takes no key under a part of policy",
                    node + " joined after version " + leastVersion + ", and has " + status));
    node.program().process().kill();
  }
}
