// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.ways.LinkGraph;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.gossip.RareUpdates;
import io.rhizome.node.mesh.link.ClosedLinks;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerService;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Measures this node's resources, and accounts for the traffic on its site's links. */
public final class SitesFeature implements Feature {
  private final String site;
  private final SiteAccounts accounts;
  private final LocalInventory inventory;
  private final LinkUsageExchange exchange;
  private final LinkProbes probes;
  private final WayEnds wayEnds;
  private final Predicate<NodeId> isAdmitted;
  private final LongSupplier nanoClock;
  private final MeshChannels channels;
  private final Supplier<MembershipView> membership;

  public SitesFeature(SitesContext node) {
    site = node.traffic().site();
    channels = node.channels();
    membership = node.membership();
    accounts =
        new SiteAccounts(
            node.id(),
            node.links(),
            node.policy(),
            node.state().in("links"),
            node.runtime().wall());
    node.links().setPriced(accounts);
    node.enrolled().onChange(accounts::onEnrollments);
    inventory =
        new LocalInventory(
            node.stateDirectory(),
            node.config().power(),
            node.executor(),
            accounts,
            node.membership(),
            node.runtime()::nanos);
    exchange =
        new LinkUsageExchange(
            node.peers(), new RareUpdates(node.links(), node.runtime()::nanos), accounts);
    SiteMonitor monitor =
        node.shutdown()
            .add(
                new SiteMonitor(
                    accounts,
                    inventory,
                    node.membership(),
                    exchange::startWith,
                    node.routing()::setAvoidedLinks,
                    node.runtime()));
    node.every(SiteMonitor.TICK, monitor::tick);
    probes = new LinkProbes(channels, node.membership());
    nanoClock = node.runtime()::nanos;
    node.every(SiteMonitor.TICK, () -> classify(node));
    wayEnds = new WayEnds(node.routing()::checkRelay);
    isAdmitted = id -> node.enrolled().current().revoked(id).isEmpty();
    node.every(SiteMonitor.TICK, this::reviewWays);
  }

  private void reviewWays() {
    MembershipView view = membership.get();
    LinkGraph graph = channels.paths().ways().graph(view);
    channels
        .paths()
        .setClosedLinks(graph.isEmpty() ? ClosedLinks.NONE : accounts.closedLinks(view));
    channels.setDeadEnds(wayEnds.review(nanoClock.getAsLong(), view, graph));
  }

  /** Returns the name of the lost relay for the name of each member that lies behind one. */
  public Map<String, String> lostRelays() {
    return wayEnds.lostRelays(membership.get());
  }

  private void classify(SitesContext node) {
    probes.tick(node.runtime().nanos(), node.membership().get());

    node.advertisement().setMeasured(LinkProfiles.THIN_LABEL, node.links().thinLabel());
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
                .filter(report -> !wayEnds.isUsualWay(report))
                .toList());
    return Stream.of(inventory.problems(site), links, wayEnds.problems(nowNanos, view, isAdmitted))
        .flatMap(List::stream)
        .toList();
  }
}
