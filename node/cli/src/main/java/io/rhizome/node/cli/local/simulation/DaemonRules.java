// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.simulation;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.link.ClosedLinks;
import io.rhizome.node.models.placement.LivePlacementPolicy;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.node.policy.routing.RouteLimits;
import io.rhizome.node.serving.dispatch.view.ClusterViewBuilder;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.LinkState;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Peers;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.placement.PlacementRule;
import io.rhizome.scheduler.rollout.RolloutView.Host;
import io.rhizome.scheduler.routers.Routers;
import io.rhizome.simulator.mesh.NodePolicy;
import io.rhizome.simulator.request.NodePaths;
import io.rhizome.simulator.request.RequestNode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** The routing, the placement rules and the routers' view of a daemon, for a simulated node. */
final class DaemonRules implements NodePolicy {
  private final Host host;
  private final PolicyRouting routing;
  private final LivePlacementPolicy placement;
  private final ClusterViewBuilder views;
  private final SimulatedPaths paths;

  DaemonRules(PolicyStore store, Routers routers, Host host) {
    this.host = host;
    paths = new SimulatedPaths(host);
    routing = PolicyRouting.watching(store, routers, host::timeOfDay);
    placement = new LivePlacementPolicy(store, routing, host, model -> Optional.empty());
    placement.watch(() -> {});
    // Each view gets its peers and its load from the caller.
    views =
        new ClusterViewBuilder(
            host::membership,
            host::resident,
            now -> Load.UNKNOWN,
            routing,
            new Peers(List::of),
            paths.table,
            host.nowNanos());
    views.setFailover(placement);
  }

  @Override
  public Optional<PlacementRule> rule(String model) {
    return placement.rule(model);
  }

  @Override
  public Router router(Request request, boolean engine) {
    return engine ? routing.engineRouter(request) : routing.router(request);
  }

  @Override
  public List<Router> routers(boolean engine) {
    return engine ? routing.engineRouters() : routing.routers();
  }

  @Override
  public RequestNode.Limits limits(Request request) {
    RouteLimits limits = routing.limits(request);
    return new RequestNode.Limits(limits.repeatable(), limits.timeoutNanos(), limits.maxAttempts());
  }

  @Override
  public ClusterView view(Peers peers, Supplier<Load> ownLoad, Request request) {
    return views.current(host.nowNanos(), peers, now -> ownLoad.get(), request);
  }

  @Override
  public NodePaths paths() {
    return paths;
  }

  @Override
  public boolean mayRelayFiles(String model, NodeId relay) {
    return host.membership()
        .member(relay)
        .filter(member -> routing.checkRelay(model, member) == null)
        .isPresent();
  }

  @Override
  public Place place(Member member) {
    return routing.place(member, member);
  }

  @Override
  public void avoid(Map<String, LinkState> links, Map<String, Map<String, LinkState>> bySite) {
    paths.table.setClosedLinks(new ClosedLinks(bySite));
    routing.setAvoidedLinks(links);
  }
}
