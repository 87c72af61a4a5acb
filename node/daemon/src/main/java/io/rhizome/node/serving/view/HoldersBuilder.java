// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.view;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.node.engines.call.EngineResidency;
import io.rhizome.scheduler.Holders;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** Collects the holders of one model. Nodes must be added in id order. */
final class HoldersBuilder {
  private final String model;
  private final SortedMap<Long, List<NodeId>> ready = new TreeMap<>();
  private final SortedMap<Long, List<NodeId>> evicted = new TreeMap<>();
  private final SortedMap<Long, List<NodeId>> cold = new TreeMap<>();

  HoldersBuilder(String model) {
    this.model = model;
  }

  void add(NodeId node, List<Residency> models) {
    for (Residency held : models) {
      if (held.model().equals(model) && !EngineResidency.isAway(held)) {
        switch (held.state()) {
          case READY -> add(ready, held, node);
          case EVICTED -> {
            add(evicted, held, node);
            add(cold, held, node);
          }
          case STORED -> add(cold, held, node);
        }
      }
    }
  }

  private static void add(SortedMap<Long, List<NodeId>> among, Residency held, NodeId node) {
    among.computeIfAbsent(held.version(), version -> new ArrayList<>()).add(node);
  }

  boolean isEmpty() {
    return ready.isEmpty() && cold.isEmpty();
  }

  Holders build() {
    return new Holders(ready, evicted, cold);
  }
}
