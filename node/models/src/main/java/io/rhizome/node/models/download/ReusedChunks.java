// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.download;

import io.rhizome.gossip.NodeId;
import io.rhizome.store.swarm.Holdings;
import java.util.BitSet;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * The chunks of an unfinished file that may stem from other models. They follow a peer's index, so
 * they are known to belong to the file only once all of it is verified. Until then, they are hidden
 * from the peers that policy keeps from one of those models. Thread-safe.
 */
final class ReusedChunks {
  private final BitSet chunks;
  private final Predicate<NodeId> mayGet;
  private final Map<NodeId, Boolean> rights = new ConcurrentHashMap<>();

  /** Begins with the chunks on disk, whose origin is unknown. */
  ReusedChunks(BitSet onDisk, Predicate<NodeId> mayGet) {
    this.chunks = (BitSet) onDisk.clone();
    this.mayGet = mayGet;
  }

  /** Adds a chunk, before it is requested. */
  synchronized void add(int chunk) {
    chunks.set(chunk);
  }

  /** Lets changes of policy take effect. */
  void forgetRights() {
    rights.clear();
  }

  /** Returns holdings without the chunks that a peer must not get. */
  Holdings shownTo(NodeId peer, Holdings own) {
    BitSet hidden = copy();
    if (hidden.isEmpty() || rights.computeIfAbsent(peer, mayGet::test)) {
      return own;
    }
    BitSet have = (BitSet) own.have().clone();
    BitSet fetching = (BitSet) own.fetching().clone();
    have.andNot(hidden);
    fetching.andNot(hidden);
    return new Holdings(have, fetching, own.progress());
  }

  private synchronized BitSet copy() {
    return (BitSet) chunks.clone();
  }
}
