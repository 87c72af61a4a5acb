// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.faults;

import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Disks that fill or turn read-only under a node, which must go on serving, also after a restart.
 */
public final class DiskFaults {
  private DiskFaults() {}

  public static Map<String, Fault> all() {
    return Map.of("disk-full", one(DiskFaults::fill), "read-only", one(DiskFaults::makeReadOnly));
  }

  private static Fault one(Function<MeshNode, Outage> blow) {
    return (stage, random) -> Stage.pick(stage.untouched(), random).map(blow);
  }

  private static Outage fill(MeshNode node) {
    node.disk().fill();
    return outage(node, "is full", node.disk()::makeRoom);
  }

  public static Outage makeReadOnly(MeshNode node) {
    node.disk().readOnly(true);
    return outage(node, "is read-only", () -> node.disk().readOnly(false));
  }

  private static Outage outage(MeshNode node, String state, World.Work cure) {
    return new Outage("disk", "the disk of " + node + " " + state, cure)
        .affects(List.of(node))
        .namedBy(List.of(node.name()));
  }
}
