// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.download;

import io.rhizome.gossip.NodeId;
import io.rhizome.store.swarm.SwarmPeer;
import java.util.Optional;

/** Describes nodes for the download of one file. Thread-safe; does not block. */
@FunctionalInterface
public interface PeerDirectory {
  /** Empty if the node is no usable peer, or should not take part. */
  Optional<SwarmPeer> find(NodeId id);
}
