// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.swim.members.Peer;
import io.rhizome.gossip.swim.members.RemoteSite;
import io.rhizome.gossip.swim.members.SiteMap;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * This node's place in the tree that spans the metered links. Every node computes it from its own
 * view, so no election is needed.
 *
 * <p>Sites are ranked: those that accept connections first, then those that are no leaves, then by
 * size, then by name. Within a site, members without relays come first, then the lowest id.
 * Suspects have no rank. A node that outranks all its near members is a <em>speaker</em>, and calls
 * a <em>parent</em> in a site of higher rank. Every node but the <em>root</em> thus has a path to a
 * higher one. Sites with free links between them share one speaker, however many they are.
 *
 * <p>Each site is the parent of the next sites in rank, as in a heap: of {@value #MIN_CHILDREN}, or
 * of one for each of its members if that is more. A small site so carries few links. All leaves
 * have the root's site as their parent, unless that is a leaf itself.
 *
 * @param speaker true if no near member outranks this node
 * @param first true if no member of its own site outranks this node
 * @param parent the member to call; null unless this node is a speaker that reaches a higher one
 * @param best the metered member of the highest rank that this node reaches, or null
 * @param children the first member of each metered site whose parent is this node's site
 */
record SiteTree(
    boolean speaker,
    boolean first,
    @Nullable Peer parent,
    @Nullable Peer best,
    List<Peer> children) {
  /** The place of a node without metered links. */
  static final SiteTree NONE = new SiteTree(false, true, null, null, List.of());

  private static final int MIN_CHILDREN = 3;

  /** A member, or this node if {@code peer} is null. */
  private record Ranked(NodeId id, boolean relayed, @Nullable Peer peer) {}

  private record Site(String name, boolean leaf, List<Ranked> members) {
    Ranked first() {
      return members.get(0);
    }
  }

  /** True if this node is the highest of all that it reaches. */
  boolean isRoot() {
    return speaker && parent == null;
  }

  /**
   * Computes the place of a node.
   *
   * @param relayed true if the node can only dial out
   */
  static SiteTree of(NodeId self, SiteMap map, boolean relayed, Iterable<Peer> usable) {
    String ownSite = map.ownSite();
    List<Site> sites = rank(new Ranked(self, relayed, null), ownSite, map.isLeaf(), usable);
    int own = sites.stream().map(Site::name).toList().indexOf(ownSite);
    int[] parents = parents(sites);
    boolean first = sites.get(own).first().peer() == null;
    List<Site> higher = sites.subList(0, own);
    boolean speaker = first && peers(higher).stream().allMatch(peer -> peer.metered);
    Peer parent = null;
    if (speaker && own > 0) {
      parent = firstReached(List.of(sites.get(parents[own])));
      parent = parent != null ? parent : firstReached(higher);
    }
    List<Peer> children = new ArrayList<>();
    for (int i = own + 1; i < sites.size(); i++) {
      Peer child = sites.get(i).first().peer();
      if (parents[i] == own && child != null && child.metered) {
        children.add(child);
      }
    }
    return new SiteTree(speaker, first, parent, firstReached(sites), children);
  }

  private static List<Site> rank(
      Ranked self, String ownSite, boolean ownLeaf, Iterable<Peer> usable) {
    Map<String, List<Ranked>> bySite = new TreeMap<>();
    bySite.put(ownSite, new ArrayList<>(List.of(self)));
    for (Peer peer : usable) {
      if (peer.suspicion == null) {
        RemoteSite site = peer.site;
        bySite
            .computeIfAbsent(site == null ? ownSite : site.name, name -> new ArrayList<>())
            .add(new Ranked(peer.id, peer.dialsOutOnly(), peer));
      }
    }
    List<Site> sites = new ArrayList<>();
    bySite.forEach((name, members) -> {
      members.sort(Comparator.comparing(Ranked::relayed).thenComparing(Ranked::id));
      Peer first = members.get(0).peer();
      sites.add(
          new Site(name, (first == null || first.site == null) ? ownLeaf : first.leaf, members));
    });
    sites.sort(
        Comparator.comparing((Site site) -> site.first().relayed())
            .thenComparing(Site::leaf)
            .thenComparingInt(site -> -site.members().size()));
    return sites;
  }

  /** Returns the index of each site's parent. A site that can only dial out gets no children. */
  private static int[] parents(List<Site> sites) {
    int[] parents = new int[sites.size()];
    int parent = 0;
    int children = 0;
    for (int i = 1; i < parents.length; i++) {
      if (sites.get(i).leaf() && !sites.get(0).leaf()) {
        continue;
      }
      parents[i] = parent;
      if (++children >= Math.max(MIN_CHILDREN, sites.get(parent).members().size())) {
        parent = sites.get(parent + 1).first().relayed() ? 0 : parent + 1;
        children = 0;
      }
    }
    return parents;
  }

  private static @Nullable Peer firstReached(List<Site> sites) {
    return peers(sites).stream()
        .filter(peer -> peer.metered && peer.shownReachability.equals(Reachability.DIRECT))
        .findFirst()
        .orElse(null);
  }

  private static List<Peer> peers(List<Site> sites) {
    List<Peer> peers = new ArrayList<>();
    for (Site site : sites) {
      for (Ranked member : site.members()) {
        Peer peer = member.peer();
        if (peer != null) {
          peers.add(peer);
        }
      }
    }
    return peers;
  }
}
