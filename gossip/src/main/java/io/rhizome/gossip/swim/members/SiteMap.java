// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.members;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.port.SiteLinks;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Assigns members to sites, and marks those that lie across a metered link as {@link Peer#metered}.
 * All other members are <em>near</em>, and plain SWIM runs among them. Members of this node's site
 * are always near.
 *
 * <p>A node of a <em>leaf</em> site follows only its own site and the <em>core</em>: the members
 * whose sites are no leaves. A core node follows all, and shares only that part with a leaf. Both
 * ends derive this from what both see, so they need not negotiate it. A leaf follows all members
 * while it has no usable core member.
 */
public final class SiteMap {
  private final NodeId self;
  private final UsableMembers usable;
  private final Map<String, RemoteSite> sites = new TreeMap<>();

  /** The members of this node's site and of the core. */
  private final Set<Peer> followed = new LinkedHashSet<>();

  private SiteLinks links = SiteLinks.ONE_SITE;
  private boolean dialsOutOnly;
  private boolean everMetered;
  private long heardNanos = Long.MIN_VALUE / 2;

  /** The inputs of the last classification of all members; null if they are unknown. */
  private @Nullable Inputs classified;

  private record Inputs(long linksVersion, int members, long churn) {}

  SiteMap(NodeId self, UsableMembers usable) {
    this.self = self;
    this.usable = usable;
  }

  public void setLinks(SiteLinks links) {
    this.links = links;
    classified = null;
  }

  /** Sets whether this node has relays. The next {@link #classifyAll} applies it. */
  public void setDialsOutOnly(boolean relayed) {
    dialsOutOnly = relayed;
  }

  public String ownSite() {
    return links.siteOf(self);
  }

  /** Classifies all members again, and forgets the sites that have none. */
  public void classifyAll(PeerIndex members) {
    OptionalLong version = links.version();
    // The inputs do not cover the members' relays. All links of a leaf are metered anyway.
    boolean relaysMatter = dialsOutOnly && everMetered && !isLeaf();
    Inputs inputs =
        version.isEmpty() || relaysMatter
            ? null
            : new Inputs(version.getAsLong(), members.size(), usable.churn());
    if (inputs != null && inputs.equals(classified)) {
      return;
    }
    classified = inputs;
    Map<String, RemoteSite> inUse = new TreeMap<>();
    for (Peer peer : members.ordered()) {
      classify(peer);
      RemoteSite site = peer.site;
      if (site != null) {
        inUse.put(site.name, site);
      }
    }
    sites.keySet().retainAll(inUse.keySet());
  }

  void classify(Peer peer) {
    String name = links.siteOf(peer.id);
    RemoteSite site = name.equals(ownSite()) ? null : sites.computeIfAbsent(name, RemoteSite::new);
    boolean leaf = site != null && links.isLeaf(name);
    if (site != peer.site || leaf != peer.leaf) {
      remove(peer);
      peer.site = site;
      peer.leaf = leaf;
    }
    groupOf(peer).add(peer);
    usable.setMetered(
        peer, peer.site != null && (links.isMetered(peer.id) || isBehindMeteredRelays(peer)));
    everMetered |= peer.metered;
  }

  /** Two sites that only dial out meet at a relay, whatever their own link would cost. */
  private boolean isBehindMeteredRelays(Peer peer) {
    return dialsOutOnly
        && peer.dialsOutOnly()
        && peer.contact.relays().stream()
            .allMatch(relay -> !links.siteOf(relay).equals(ownSite()) && links.isMetered(relay));
  }

  void remove(Peer peer) {
    groupOf(peer).remove(peer);
  }

  private Set<Peer> groupOf(Peer peer) {
    RemoteSite site = peer.site;
    return site != null && peer.leaf ? site.leafMembers : followed;
  }

  /** True if this node's site is a leaf. */
  public boolean isLeaf() {
    return links.isLeaf(ownSite());
  }

  /** True if a node, which need not be a member, is at a leaf other than this node's site. */
  public boolean isAtOtherLeaf(NodeId node) {
    String site = links.siteOf(node);
    return links.isLeaf(site) && !site.equals(ownSite());
  }

  /** True if this node does not follow the members of other leaves now. */
  boolean ignoresLeaves() {
    return isLeaf()
        && followed.stream().anyMatch(peer -> peer.site != null && peer.status.usable());
  }

  /** True if this node and a member share only the core and the leaf that one of them is at. */
  public boolean sharesPart(Peer peer) {
    return peer.site != null && peer.leaf != isLeaf();
  }

  /** Returns the members of the {@linkplain #sharesPart shared part}, in the order of their ids. */
  public List<Peer> partWith(Peer peer) {
    return Stream.concat(followed.stream(), peer.leaf ? groupOf(peer).stream() : Stream.empty())
        .sorted((one, other) -> Long.compareUnsigned(one.prefix, other.prefix))
        .toList();
  }

  /** True if any member has been across a metered link, even one that is forgotten by now. */
  public boolean wasEverMetered() {
    return everMetered;
  }

  /** Records a sign of life. */
  public void onHeard(long now, Peer peer) {
    RemoteSite site = peer.site;
    if (site != null) {
      site.heardNanos = now;
    }
    if (peer.metered) {
      heardNanos = now;
    }
  }

  /** The time of the last sign of life from across any metered link. */
  public long heardNanos() {
    return heardNanos;
  }
}
