// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Relaying;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.ThisNode;
import io.rhizome.node.mesh.link.SitePrices;
import io.rhizome.node.mesh.members.KnownMember;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.DutyRanks;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.observability.reports.MeshReports;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.node.policy.routing.PolicyRouting;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Derives the owners of sites and regions from the membership and from policy. Thread-safe. */
public final class ReportOwnerView implements Supplier<ReportOwners> {
  /** Links change their class without a new version of the membership. */
  private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final ThisNode self;
  private final Membership membership;
  private final KnownMembers members;
  private final LinkProfiles links;
  private final PolicyRouting routing;
  private final LongSupplier nanoClock;
  private final DutyRanks duties;
  private volatile @Nullable Latest latest;

  private record Latest(long version, long madeNanos, ReportOwners owners) {}

  public ReportOwnerView(
      ThisNode self,
      Membership membership,
      KnownMembers members,
      LinkProfiles links,
      PolicyRouting routing,
      LongSupplier nanoClock) {
    this.self = self;
    this.membership = membership;
    this.members = members;
    this.links = links;
    this.routing = routing;
    this.nanoClock = nanoClock;
    duties = new DutyRanks(links, membership);
  }

  /** The local node, which is known before policy has enrolled it. */
  ReportingNode self() {

    return new ReportingNode(self.id(), self.name(), self.site(), "", true, false);
  }

  @Override
  public ReportOwners get() {
    MembershipView view = membership.get();
    Latest known = latest;
    long now = nanoClock.getAsLong();
    if (known == null
        || known.version() != view.version()
        || now - known.madeNanos() > MAX_AGE_NANOS) {
      List<ReportingNode> nodes =
          members.all().stream()
              .filter(member -> !duties.isOutOfSight(member.id()))
              .map(member -> describe(member, view))
              .toList();
      SitePrices prices = links.prices();
      ReportOwners.Fleet fleet =
          new ReportOwners.Fleet(
              prices::isPricedSite, prices::isLeaf, narrowAmong(nodes, members::rights)::contains);
      known = new Latest(view.version(), now, new ReportOwners(nodes, links::isMetered, fleet));
      latest = known;
    }
    return known.owners();
  }

  /** Returns the nodes whose rights do not cover those of all nodes of their site. */
  static Set<NodeId> narrowAmong(List<ReportingNode> nodes, Function<NodeId, NodeRights> rights) {
    Map<String, Set<NodeRights>> bySite = new HashMap<>();
    nodes.forEach(each ->
        bySite.computeIfAbsent(each.site(), first -> new HashSet<>()).add(rights.apply(each.id())));
    return nodes.stream()
        .filter(each ->
            !bySite.getOrDefault(each.site(), Set.of()).stream()
                .allMatch(rights.apply(each.id())::covers))
        .map(ReportingNode::id)
        .collect(Collectors.toUnmodifiableSet());
  }

  private ReportingNode describe(KnownMember member, MembershipView view) {
    Relaying relaying = view.member(member.id()).map(Member::relaying).orElse(null);
    return new ReportingNode(
        member.id(),
        member.name(),
        member.site(),
        routing.regionOf(member.site()).orElse(member.region()),
        member.present(),
        relaying != null && relaying.dialsOutOnly());
  }

  /** See {@link MeshReports#maySeeSamples}. */
  boolean maySeeSamples(NodeId other) {
    MembershipView view = membership.get();
    return other.equals(self.id())
        || (get().node(other).filter(known -> known.site().equals(self.site())).isPresent()
            && view.member(self.id())
                .flatMap(own -> view.member(other).map(peer -> routing.mayCarry(own, peer)))
                .orElse(false));
  }

  /** True if a node left of its own accord. */
  boolean hasLeft(NodeId other) {
    return membership.get().member(other).map(Member::status).orElse(null) == Member.Status.LEFT;
  }

  /** Returns 0 for a node that gossip does not know. */
  long incarnationOf(NodeId other) {
    return membership.get().member(other).map(Member::incarnation).orElse(0L);
  }
}
