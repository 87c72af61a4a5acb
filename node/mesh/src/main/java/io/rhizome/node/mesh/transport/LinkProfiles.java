// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.paths.RelayPathSelector;
import io.rhizome.node.base.outbound.Tunnels;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.mesh.link.CallTimeouts;
import io.rhizome.node.mesh.link.ConnectionTimeouts;
import io.rhizome.node.mesh.link.HandshakeSampler;
import io.rhizome.node.mesh.link.LinkEstimate;
import io.rhizome.node.mesh.link.LinkProfile;
import io.rhizome.node.mesh.link.LinkTraffic;
import io.rhizome.node.mesh.link.PathWatch;
import io.rhizome.node.mesh.link.SitePrices;
import io.rhizome.node.mesh.paths.PeerPath;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Classifies the links of this node by policy and measurement. A link is thin if any node at either
 * end advertises that it measured so. Thread-safe; does not block.
 */
public final class LinkProfiles {
  /** The label that lists the sites to which a node measured a thin link, with commas between. */
  public static final String THIN_LABEL = "thin-links";

  private static final int MAX_LABEL_LENGTH = 128;

  private final Supplier<MembershipView> membership;
  private final LinkTraffic traffic;
  private volatile SitePrices prices = SitePrices.NONE;
  private volatile @Nullable Advertised advertised;
  private volatile RelayPathSelector relayPaths = new RelayPathSelector();
  private volatile Tunnels tunnels = Tunnels.none();

  /** The thin links of one version of the membership, each as a pair of sites in both orders. */
  private record Advertised(long version, Set<List<String>> thin) {}

  public LinkProfiles(Supplier<MembershipView> membership, LinkTraffic traffic) {
    this.membership = membership;
    this.traffic = traffic;
  }

  /** Lets a gRPC channel to a peer use these sockets, with the meters and time-outs of its link. */
  public CallTimeouts equip(
      NettyChannelBuilder builder,
      ChannelFactory<? extends Channel> sockets,
      EventLoops loops,
      PeerPath path,
      Supplier<LinkProfile> profile,
      PathWatch watch) {
    LinkTraffic.Counters link = traffic.through(path.firstHop(), path.peer()).orElse(null);
    LinkTraffic.Counters first = traffic.to(path.firstHop()).orElse(null);
    ChannelFactory<? extends Channel> timed =
        first == null
            ? sockets
            : HandshakeSampler.install(sockets, first.estimate(), loops.runtime()::nanos);
    return ConnectionTimeouts.install(
        builder,
        link == null ? timed : LinkMeter.install(builder, timed, link, loops.runtime()::nanos),
        loops,
        profile,
        watch);
  }

  /**
   * Meters an open connection from now on, whose link was not known when it was made.
   *
   * @return the counters of its link; empty, without a meter, unless the peer is in another site
   */
  public Optional<LinkTraffic.Counters> meter(Channel connection, NodeId peer) {
    Optional<LinkTraffic.Counters> link = traffic.to(peer);
    link.ifPresent(counters -> LinkMeter.count(connection, counters));
    return link;
  }

  /** The counters and measurements from which the profiles derive. */
  public LinkTraffic traffic() {
    return traffic;
  }

  /** Sets the source of prices and caps. */
  public void setPriced(SitePrices prices) {
    this.prices = prices;
  }

  /** What policy says about the cost of links and sites. */
  public SitePrices prices() {
    return prices;
  }

  /** Lets connections to peers use a proxy. Call it before the first is made. */
  public void setTunnels(Tunnels tunnels) {
    this.tunnels = tunnels;
  }

  /** The maker of sockets to peers. */
  public Tunnels tunnels() {
    return tunnels;
  }

  void setRelayPaths(RelayPathSelector relayPaths) {
    this.relayPaths = relayPaths;
  }

  /** Returns the profile of the path to a peer. A metered link on its way makes it priced. */
  public LinkProfile to(NodeId peer) {
    LinkProfile ends = directlyTo(peer);
    MembershipView view = membership.get();
    Member member = view.members().get(peer);
    return !ends.isMetered() && member != null && relayPaths.isBehindMeteredLink(view, member)
        ? new LinkProfile(true, false, ends.rttNanos(), ends.rttVariationNanos())
        : ends;
  }

  /**
   * Returns the profile by which the paths to a peer are judged. A crowded link counts as thin
   * here, since each hasty verdict would add probes and new connections to its queue.
   */
  LinkProfile forPaths(long nowNanos, NodeId peer) {
    LinkProfile link = to(peer);
    return traffic.to(peer).filter(counters -> counters.estimate().isCrowded(nowNanos)).isPresent()
        ? new LinkProfile(link.priced(), true, link.rttNanos(), link.rttVariationNanos())
        : link;
  }

  /** Returns the profile by the sites of both ends alone. Gossip derives the paths from it. */
  public LinkProfile directlyTo(NodeId peer) {
    Member member = membership.get().members().get(peer);
    long probedNanos = member == null ? 0 : Math.max(0, member.rttNanos());
    LinkEstimate measured = traffic.to(peer).map(LinkTraffic.Counters::estimate).orElse(null);
    String other = traffic.siteOf(peer);
    if (measured == null) {
      return new LinkProfile(
          !other.equals(traffic.site()) && prices.isPriced(traffic.site(), other),
          false,
          probedNanos);
    }
    long rttNanos = Math.max(probedNanos, measured.rttNanos());
    return new LinkProfile(
        prices.isPriced(traffic.site(), other),
        isThin(traffic.site(), other),
        rttNanos,
        rttNanos == 0 ? LinkProfile.UNMEASURED.rttVariationNanos() : measured.rttVariationNanos());
  }

  /** The number of members that this node knows. */
  int memberCount() {
    return membership.get().members().size();
  }

  /** True if other sites reach a member only through relays. The member may be this node. */
  public boolean dialsOutOnly(NodeId node) {
    Member member = membership.get().members().get(node);
    return member != null && member.relaying().dialsOutOnly();
  }

  /** True if the link between two sites is priced, capped, or known to be thin. */
  public boolean isMetered(String site, String other) {
    return prices.isPriced(site, other) || isThin(site, other);
  }

  /** True if a node of one of two sites measured that the link between them is thin. */
  public boolean isThin(String site, String other) {
    return (site.equals(traffic.site()) && traffic.isThin(other))
        || (other.equals(traffic.site()) && traffic.isThin(site))
        || advertisedThin().contains(List.of(site, other));
  }

  private Set<List<String>> advertisedThin() {
    MembershipView view = membership.get();
    Advertised known = advertised;
    if (known == null || known.version() != view.version()) {
      Set<List<String>> thin = new HashSet<>();
      for (Member member : view.members().values()) {
        String sites = member.state().labels().get(THIN_LABEL);
        if (sites != null && member.status() != Member.Status.LEFT) {
          String site = traffic.siteOf(member.id());
          for (String other : sites.split(",", -1)) {
            thin.add(List.of(site, other));
            thin.add(List.of(other, site));
          }
        }
      }
      thin.removeIf(ends -> ends.contains("") || ends.get(0).equals(ends.get(1)));
      known = new Advertised(view.version(), thin);
      advertised = known;
    }
    return known.thin();
  }

  /** The value of this node's {@link #THIN_LABEL}, with as many sites as fit; empty for none. */
  public String thinLabel() {
    StringJoiner sites = new StringJoiner(",");
    for (String site : traffic.bySite().keySet()) {
      if (traffic.isThin(site) && sites.length() + site.length() < MAX_LABEL_LENGTH) {
        sites.add(site);
      }
    }
    return sites.toString();
  }
}
