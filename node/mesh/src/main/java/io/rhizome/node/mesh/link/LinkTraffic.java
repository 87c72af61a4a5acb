// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.link;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.port.GossipConfig;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;

/** Counts the traffic between this node and each other site. Thread-safe; does not block. */
public final class LinkTraffic {
  /** As many as gossip has members, so that the link to each member is counted. */
  private static final int MAX_SITES = GossipConfig.defaults().maxMembers();

  private final String site;
  private final Function<NodeId, String> siteOf;
  private final Map<String, Counters> bySite = new ConcurrentHashMap<>();

  /** The traffic of one link since the node started, and what it revealed of the link. */
  public record Counters(
      LongAdder sentBytes,
      LongAdder receivedBytes,
      LongAdder requests,
      LinkEstimate estimate,
      BackgroundTraffic background) {
    public Counters() {
      this(
          new LongAdder(),
          new LongAdder(),
          new LongAdder(),
          new LinkEstimate(),
          new BackgroundTraffic());
    }
  }

  /**
   * Creates the counters of a node.
   *
   * @param site the node's site; empty if it has none
   * @param siteOf returns the site of a peer in the same form
   */
  public LinkTraffic(String site, Function<NodeId, String> siteOf) {
    this.site = site;
    this.siteOf = siteOf;
  }

  /** The site of this node; empty if it has none. */
  public String site() {
    return site;
  }

  public String siteOf(NodeId peer) {
    return siteOf.apply(peer);
  }

  /** Returns the counters of the link to a peer; empty unless the nodes are in two sites. */
  public Optional<Counters> to(NodeId peer) {
    String other = siteOf(peer);
    if (site.isEmpty() || other.isEmpty() || other.equals(site)) {
      return Optional.empty();
    }
    return Optional.ofNullable(
        bySite.size() < MAX_SITES
            ? bySite.computeIfAbsent(other, name -> new Counters())
            : bySite.get(other));
  }

  /** True if this node itself measured that the link to a site is thin. */
  public boolean isThin(String other) {
    Counters link = bySite.get(other);
    return link != null && link.estimate().isThin();
  }

  /**
   * Returns the counters of a connection that may pass through a relay. Its bytes count on the link
   * to the first hop, which they cross. Its requests and its pace belong to the peer's site.
   */
  public Optional<Counters> through(NodeId firstHop, NodeId peer) {
    if (firstHop.equals(peer)) {
      return to(peer);
    }
    Counters crossed = to(firstHop).orElseGet(Counters::new);
    Counters whole = to(peer).orElseGet(Counters::new);
    return Optional.of(
        new Counters(
            crossed.sentBytes(),
            crossed.receivedBytes(),
            whole.requests(),
            whole.estimate(),
            crossed.background()));
  }

  public SortedMap<String, Counters> bySite() {
    return new TreeMap<>(bySite);
  }
}
