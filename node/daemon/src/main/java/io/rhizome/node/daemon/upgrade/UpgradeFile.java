// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.StayPromise;
import io.rhizome.mesh.v1.UpgradeState;
import io.rhizome.node.base.storage.NodeFiles;
import io.rhizome.scheduler.upgrade.Turns;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** Keeps a node's label and its promises across a restart. Blocks; not thread-safe. */
final class UpgradeFile {
  private static final StateFormat<UpgradeState> FORMAT =
      StateFormat.fetched(NodeFiles.codecOf(UpgradeState.parser()));

  private final StateFile<UpgradeState> file;
  private UpgradeState written;

  UpgradeFile(StateDirectory state) {
    file = state.file("upgrade", FORMAT);
    written = file.read().orElse(UpgradeState.getDefaultInstance());
  }

  String label() {
    return written.getLabel();
  }

  /** The leases begin anew, because no clock tells how long the node was down. */
  SortedMap<NodeId, Turns.Promise> promises(long nowNanos) {
    SortedMap<NodeId, Turns.Promise> promises = new TreeMap<>();
    for (StayPromise stored : written.getPromisesList()) {
      promises.put(
          NodeId.of(stored.getNodeId().toByteArray()),
          new Turns.Promise(
              stored.getFirstTrial(),
              TimeUnit.SECONDS.toNanos(stored.getLeaseSeconds()),
              nowNanos));
    }
    return promises;
  }

  /** Writes any change. On a full disk it waits in memory, and the peers' labels stand in. */
  void save(String label, SortedMap<NodeId, Turns.Promise> promises) {
    UpgradeState.Builder state = UpgradeState.newBuilder().setLabel(label);
    promises.forEach((node, promise) ->
        state.addPromises(
            StayPromise.newBuilder()
                .setNodeId(ByteString.copyFrom(node.bytes()))
                .setFirstTrial(promise.firstTrial())
                .setLeaseSeconds((int) TimeUnit.NANOSECONDS.toSeconds(promise.leaseNanos()))));
    if (!state.build().equals(written)) {
      written = state.build();
      file.writeEventually(written);
    }
  }
}
