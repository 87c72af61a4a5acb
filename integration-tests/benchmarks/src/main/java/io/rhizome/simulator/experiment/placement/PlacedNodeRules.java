// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.placement;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.LinkState;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Peers;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteRules;
import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.placement.PlacementPolicy;
import io.rhizome.scheduler.placement.PlacementRule;
import io.rhizome.scheduler.routers.Routers;
import io.rhizome.simulator.mesh.NodePolicy;
import io.rhizome.simulator.request.NodePaths;
import io.rhizome.simulator.request.RequestNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The rules of a node in the placement experiments. It has the default router and no Routes, knows
 * the holders from gossip, and sends all messages directly.
 */
final class PlacedNodeRules implements NodePolicy {
  private final PlacementPolicy placement;
  private final NodePolicy.Host host;
  private final Router router;

  PlacedNodeRules(PlacementPolicy placement, Routers routers, NodePolicy.Host host) {
    this.placement = placement;
    this.host = host;
    this.router = routers.create(Routers.DEFAULT, Collections.emptySortedMap());
  }

  @Override
  public Optional<PlacementRule> rule(String model) {
    return placement.rule(model);
  }

  @Override
  public Router router(Request request, boolean engine) {
    return router;
  }

  @Override
  public List<Router> routers(boolean engine) {
    return List.of(router);
  }

  @Override
  public RequestNode.Limits limits(Request request) {
    return RequestNode.Limits.NONE;
  }

  @Override
  public @Nullable NodePaths paths() {
    return null;
  }

  @Override
  public boolean mayRelayFiles(String model, NodeId relay) {
    return false;
  }

  @Override
  public Place place(Member member) {
    String name = member.state().labels().getOrDefault("region", "");
    return new Place(name, name, "", "", 0);
  }

  @Override
  public void avoid(Map<String, LinkState> links, Map<String, Map<String, LinkState>> bySite) {}

  @Override
  public ClusterView view(Peers peers, Supplier<Load> ownLoad, Request request) {
    MembershipView membership = host.membership();
    long nowNanos = host.nowNanos();
    return new ClusterView() {
      @Override
      public NodeId self() {
        return membership.self();
      }

      @Override
      public long nowNanos() {
        return nowNanos;
      }

      @Override
      public Holders holders(String model) {
        return findHolders(membership, model);
      }

      @Override
      public Optional<NodeView> node(NodeId id) {
        return membership
            .member(id)
            .map(member ->
                id.equals(self())
                    ? NodeView.here(id, ownLoad.get(), place(member))
                    : peers.learnt(
                        nowNanos,
                        NodeView.unheard(
                            id, false, member.reachability(), member.rttNanos(), place(member))));
      }

      @Override
      public RouteRules rules(Request asked) {
        return RouteRules.NONE;
      }
    };
  }

  private static Holders findHolders(MembershipView membership, String model) {
    SortedMap<Long, List<NodeId>> warm = new TreeMap<>();
    SortedMap<Long, List<NodeId>> evicted = new TreeMap<>();
    Residency wanted = new Residency(model, 1, "", Residency.State.READY);
    for (Member member : membership.members().values()) {
      List<Residency> held = member.state().models();
      int at = Collections.binarySearch(held, wanted, Comparator.comparing(Residency::model));
      if (at >= 0 && member.status().usable() && held.get(at).state().isServed()) {
        (held.get(at).state() == Residency.State.READY ? warm : evicted)
            .computeIfAbsent(1L, version -> new ArrayList<>())
            .add(member.id());
      }
    }
    return new Holders(warm, evicted, evicted);
  }
}
