// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.conversation;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Peers;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteRules;
import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.prompts.EngineCache;
import io.rhizome.scheduler.prompts.PrefixIndex;
import io.rhizome.scheduler.prompts.PromptHistory;
import io.rhizome.scheduler.routers.FirstToken;
import io.rhizome.scheduler.time.VirtualTime;
import io.rhizome.simulator.conversation.BatchingEngine;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A node with one engine, the state that its daemon keeps for routing, and its view of the mesh.
 */
final class EngineNode implements ClusterView {
  static final String MODEL = "chat";

  /** The round-trip times between the three sites, in milliseconds. */
  private static final int[][] RTT_MILLIS = {{1, 30, 70}, {30, 1, 100}, {70, 100, 1}};

  final BatchingEngine engine;
  final Router router = new FirstToken();
  final Peers peers = new Peers(() -> List.of(router));
  final EngineCache cache;
  final PromptHistory history;
  private final NodeId id;
  private final int site;
  private final VirtualTime time;
  private final SortedMap<NodeId, EngineNode> mesh;

  EngineNode(
      int number, BatchingEngine engine, VirtualTime time, SortedMap<NodeId, EngineNode> mesh) {
    PrefixIndex index = new PrefixIndex();
    this.cache = new EngineCache(index, MODEL);
    this.history = new PromptHistory(index, MODEL);
    this.id = NodeId.ofPublicKey(new byte[] {(byte) number});
    this.site = number % RTT_MILLIS.length;
    this.engine = engine;
    this.time = time;
    this.mesh = mesh;
  }

  EngineNode peer(NodeId other) {
    return Objects.requireNonNull(mesh.get(other));
  }

  Load load() {
    return cache.weigh(engine.load());
  }

  long rttNanos(EngineNode other) {
    return id.equals(other.id) ? 0 : RTT_MILLIS[site][other.site] * 1_000_000L;
  }

  @Override
  public NodeId self() {
    return id;
  }

  @Override
  public long nowNanos() {
    return time.nowNanos();
  }

  @Override
  public Holders holders(String model) {
    return new Holders(new TreeMap<>(Collections.singletonMap(1L, List.copyOf(mesh.keySet()))));
  }

  @Override
  public Optional<NodeView> node(NodeId other) {
    if (other.equals(id)) {
      return Optional.of(NodeView.here(id, load(), Place.UNKNOWN));
    }
    NodeView gossiped =
        NodeView.unheard(other, false, Reachability.DIRECT, rttNanos(peer(other)), Place.UNKNOWN);
    return Optional.of(peers.learnt(nowNanos(), gossiped));
  }

  @Override
  public RouteRules rules(Request request) {
    return RouteRules.NONE;
  }
}
