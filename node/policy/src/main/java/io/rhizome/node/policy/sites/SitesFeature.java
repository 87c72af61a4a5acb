// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.paths.LinkGraph;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.executor.local.LocalExecutor;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.cluster.ThisNode;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.gossip.MeteredUpdateThrottle;
import io.rhizome.node.mesh.link.ClosedLinks;
import io.rhizome.node.mesh.transport.Lane;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.store.state.StateDirectory;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Measures this node's resources, and accounts for the traffic on its site's links. */
public final class SitesFeature implements Feature {
  private final NodeAdvertisement advertisement;
  private final String site;
  private final SiteAccounts accounts;
  private final LocalInventory inventory;
  private final LinkUsageExchange exchange;
  private final LinkProbes probes;
  private final UnreachablePeers unreachable;
  private final Predicate<NodeId> isEnrolled;
  private final LongSupplier nanoClock;
  private final MeshChannels channels;
  private final Supplier<MembershipView> membership;

  public SitesFeature(
      ThisNode self,
      NodeConfig config,
      Path directory,
      StateDirectory state,
      NodeAdvertisement advertisement,
      Membership membership,
      PolicyEnrolledMembers enrolled,
      MeshChannels channels,
      PolicyStore policy,
      PolicyRouting routing,
      LocalExecutor executor,
      NodeRuntime runtime,
      ShutdownSequence shutdown) {
    this.advertisement = advertisement;
    site = self.site();
    this.channels = channels;
    this.membership = membership;
    accounts =
        new SiteAccounts(self.id(), channels.links(), policy, state.in("links"), runtime.wall());
    channels.links().setPriced(accounts);
    enrolled.onChange(accounts::onEnrollments);
    inventory =
        new LocalInventory(
            directory, config.power(), executor, accounts, membership, runtime::nanos);
    exchange =
        new LinkUsageExchange(
            channels.calls(Lane.CONTROL),
            new MeteredUpdateThrottle(channels.links(), runtime::nanos),
            accounts);
    SiteMonitor monitor =
        shutdown.add(
            new SiteMonitor(
                accounts,
                inventory,
                membership,
                exchange::startWith,
                routing::setAvoidedLinks,
                runtime));
    shutdown.add(runtime.every(SiteMonitor.TICK, monitor::tick));
    probes = new LinkProbes(channels, membership);
    nanoClock = runtime::nanos;
    shutdown.add(runtime.every(SiteMonitor.TICK, this::classify));
    unreachable = new UnreachablePeers(routing::checkRelay);
    isEnrolled = id -> enrolled.current().revoked(id).isEmpty();
    shutdown.add(runtime.every(SiteMonitor.TICK, this::reviewPaths));
  }

  private void reviewPaths() {
    MembershipView view = membership.get();
    LinkGraph graph = channels.paths().relayPaths().graph(view);
    channels
        .paths()
        .setClosedLinks(graph.isEmpty() ? ClosedLinks.NONE : accounts.closedLinks(view));
    channels.setDeadEnds(unreachable.review(nanoClock.getAsLong(), view, graph));
  }

  /** Returns the name of the lost relay for the name of each member that lies behind one. */
  public Map<String, String> lostRelays() {
    return unreachable.lostRelays(membership.get());
  }

  private void classify() {
    probes.tick(nanoClock.getAsLong(), membership.get());

    advertisement.setMeasured(LinkProfiles.THIN_LABEL, channels.links().thinLabel());
  }

  public SiteAccounts accounts() {
    return accounts;
  }

  public LocalInventory inventory() {
    return inventory;
  }

  @Override
  public List<PeerService> peerServices() {
    return List.of(PeerService.of(exchange), PeerService.of(probes));
  }

  @Override
  public void addMetrics(PrometheusMeterRegistry registry) {
    registry.getPrometheusRegistry().register(new SiteMetrics(site, inventory));
    registry.getPrometheusRegistry().register(new PathMetrics(channels, membership, nanoClock));
  }

  @Override
  public List<Problem> problems() {
    MembershipView view = membership.get();
    long nowNanos = nanoClock.getAsLong();
    List<Problem> links =
        BrokenLinks.problems(
            view,
            channels.paths().troubles(nowNanos, view).stream()
                .filter(report -> !unreachable.isUsualPath(report))
                .toList());
    return Stream.of(
            inventory.problems(site), links, unreachable.problems(nowNanos, view, isEnrolled))
        .flatMap(List::stream)
        .toList();
  }
}
