// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import io.rhizome.storm.models.Inference;
import io.rhizome.storm.models.LinearModel;
import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.Program;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/**
 * Leaves a node room for a push only if it deletes an old version, which is still in use. The
 * pushed model fails its test, and the old version must stay.
 */
final class TightDisk implements Fault {
  /** The space that a node keeps free for policy, on a disk of the world's size. */
  private static final long RESERVE_BYTES = 256L << 20;

  private static final int SPARE_BYTES = 400_000;
  private static final int REJECTED_BYTES = 500_000;
  private static final int OLD_BYTES = 800_000;

  /** The default Placement keeps the newest two versions, so the first of three may go. */
  private static final int VERSIONS = 3;

  private int nextFactor = 10_000;

  @Override
  public Optional<Outage> strike(Stage stage, Random random) throws IOException {
    MeshNode node = Stage.pick(stage.untouched(), random).orElse(null);
    if (node == null) {
      return Optional.empty();
    }
    String name = "aged-" + nextFactor;
    LinearModel old = new LinearModel(name, nextFactor++, OLD_BYTES);
    boolean pushed = old.push(stage, node).succeeded();
    for (int version = 2; pushed && version <= VERSIONS; version++) {
      pushed = new LinearModel(name, nextFactor++, 0).push(stage, node).succeeded();
    }
    if (!pushed
        || !Inference.overRest(stage, node, name + "/versions/1").wasAnsweredBy(old)
        || !stage.untouched().contains(node)) {
      return Optional.empty();
    }
    node.disk().fillUpTo(RESERVE_BYTES + SPARE_BYTES);
    Program push =
        new LinearModel("rejected", nextFactor++, REJECTED_BYTES)
            .push(stage, node, "--output", "absent:INT64[-1]");
    if (push.succeeded() || !old.isStoredAt(node)) {
      stage.world().violation("a rejected push loses nothing", old + " at " + node + ": " + push);
    }
    return Optional.of(
        new Outage("disk", "the disk of " + node + " is nearly full", node.disk()::makeRoom)
            .affects(List.of(node)));
  }
}
