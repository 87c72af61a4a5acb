// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Cost;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteRules;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A node's view at one instant, combining gossip, policy and feedback from earlier requests. */
final class LearntView implements ClusterView {
  private final RoutedNode node;
  private final NodeKnowledge knowledge;
  private final long nowNanos;
  private final boolean board;
  private final Request routed;

  /** The only peers in this view; empty for all. It saves describing peers that cannot serve. */
  private final Set<NodeId> only;

  LearntView(RoutedNode node, Request routed) {
    this.routed = routed;
    this.only = routed.path().only();
    this.node = node;
    this.knowledge = node.mesh.knowledge();
    this.nowNanos = node.nowNanos();
    this.board = node.mesh.setup().reports().board();
  }

  @Override
  public NodeId self() {
    return node.id();
  }

  @Override
  public long nowNanos() {
    return nowNanos;
  }

  @Override
  public Holders holders(String model) {
    return knowledge.holders(node.site(), model);
  }

  @Override
  public Optional<NodeView> node(NodeId id) {
    // A board has newer service times than the costs that came with messages.
    return board || routed.work() == 0
        ? read(id)
        : read(id).map(seen -> seen.forWork(cost(id, routed.model()), routed.work()));
  }

  @Override
  public @Nullable Cost cost(NodeId id, String model) {
    return id.equals(node.id())
        ? node.domain.peers.ownCost(nowNanos, model)
        : node.domain.peers.cost(nowNanos, id, model);
  }

  private Optional<NodeView> read(NodeId id) {
    int number = RoutingMesh.number(id);
    if (number == node.site()) {
      return Optional.of(
          withBoard(
              NodeView.here(id, node.domain.runner.load(), knowledge.place(number, number)),
              number));
    }
    boolean visible = (only.isEmpty() || only.contains(id)) && knowledge.uses(node.site(), number);
    return visible ? Optional.of(withBoard(peer(id, number), number)) : Optional.empty();
  }

  private NodeView peer(NodeId id, int number) {
    return node.domain.peers.learnt(
        nowNanos,
        NodeView.unheard(
            id,
            knowledge.suspects(node.site(), number),
            knowledge.reachability(node.site(), number),
            node.mesh.setup().rtt().nanos(node.site(), number),
            knowledge.place(node.site(), number)));
  }

  private NodeView withBoard(NodeView learnt, int number) {
    return board
        ? new NodeView(
            learnt.id(),
            learnt.standing(),
            learnt.reachability(),
            learnt.rttNanos(),
            learnt.transferNanosPerKib(),
            node.mesh.node(number).domain.renewedLoad(),
            node.mesh.node(number).domain.reportAgeNanos(),
            learnt.outstanding(),
            learnt.place())
        : learnt;
  }

  @Override
  public long retryNanos(NodeId holder, Request request) {
    return node.domain.peers.retryNanos(nowNanos, holder, request);
  }

  @Override
  public long modelNanos(NodeId id, String model) {
    return id.equals(node.id())
        ? node.domain.peers.ownModelNanos(model)
        : node.domain.peers.modelNanos(id, model);
  }

  @Override
  public RouteRules rules(Request request) {
    return knowledge.rules(request);
  }
}
