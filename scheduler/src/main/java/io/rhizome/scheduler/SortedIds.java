// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.NodeId;
import java.util.AbstractList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.RandomAccess;
import java.util.TreeSet;

/**
 * An immutable sorted list of node ids with a hash index, so that a router can look up a few nodes
 * among a thousand holders quickly.
 */
final class SortedIds extends AbstractList<NodeId> implements RandomAccess {
  private final NodeId[] ids;
  private final Map<NodeId, Integer> indexes;

  /** Sorts the ids and removes duplicates. */
  SortedIds(Collection<NodeId> nodes) {
    ids = new TreeSet<>(nodes).toArray(new NodeId[0]);
    indexes = new LinkedHashMap<>(2 * ids.length);
    for (int i = 0; i < ids.length; i++) {
      indexes.put(ids[i], i);
    }
  }

  @Override
  public NodeId get(int index) {
    return ids[index];
  }

  @Override
  public int size() {
    return ids.length;
  }

  @Override
  public boolean contains(Object wanted) {
    return indexes.containsKey(wanted);
  }

  @Override
  public int indexOf(Object wanted) {
    return indexes.getOrDefault(wanted, -1);
  }
}
