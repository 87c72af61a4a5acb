// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Rendezvous;
import java.util.Comparator;

/**
 * A set of shards. Models hash into a fixed number of shards, so a node reports to a few owners
 * however many models and nodes there are.
 *
 * @param bits has bit {@code i} set if shard {@code i} is in the set
 */
public record Shards(int bits) {
  /** The number of shards. It is part of the protocol between nodes. */
  public static final int COUNT = 4;

  public static final Shards NONE = new Shards(0);

  public static int of(String model) {
    return Math.floorMod(Long.hashCode(Rendezvous.key(model)), COUNT);
  }

  /** The order in which nodes take over a shard. */
  public static Comparator<NodeId> succession(int shard) {
    long key = Rendezvous.key("placement", shard);
    return Comparator.comparingLong(node -> Rendezvous.rank(node, key));
  }

  public Shards with(int shard) {
    return new Shards(bits | (1 << shard));
  }

  public boolean has(int shard) {
    return (bits & (1 << shard)) != 0;
  }
}
