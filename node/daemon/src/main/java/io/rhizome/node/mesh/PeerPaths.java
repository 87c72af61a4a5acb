// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Derives the paths to a peer from the membership. A path is named by its first hop: the peer for a
 * direct connection, and otherwise a relay, which may be this node.
 */
public final class PeerPaths {
  private PeerPaths() {}

  /** Returns the relays to a peer, best first; empty if its first path is direct. */
  public static List<NodeId> relays(MembershipView view, Member peer) {
    if (!peer.relaying().dialsOutOnly()) {
      return List.of();
    }
    List<NodeId> hops = firstHops(view, peer);
    return hops.get(0).equals(peer.id()) ? List.of() : hops;
  }

  /** Returns the first hops of all paths to a peer, best first. There is at least one. */
  static List<NodeId> firstHops(MembershipView view, Member peer) {
    // Gossip probes through all relays at once, and names the one that answered first.
    NodeId fastest = peer.reachability() instanceof Reachability.Via via ? via.relay() : null;
    boolean dialsOutOnly = peer.relaying().dialsOutOnly();
    if (!peer.relaying().supported() || (!dialsOutOnly && fastest == null)) {
      return List.of(peer.id());
    }
    Member self = view.members().get(view.self());
    if (self == null || self.id().equals(peer.id())) {
      return List.of(peer.id());
    }
    Set<NodeId> relays = new LinkedHashSet<>();
    if (fastest != null) {
      relays.add(fastest);
    } else if (hasAnswered(peer) || peer.relaying().relays().contains(self.id())) {
      relays.add(self.id());
    }
    relays.addAll(peer.relaying().relays());
    List<NodeId> hops = new ArrayList<>();
    relays.stream()
        .flatMap(id -> view.member(id).stream())
        .filter(PeerPaths::canRelay)
        .sorted(Comparator.comparing(relay -> !isDirect(relay)))
        .forEach(relay -> hops.add(relay.id()));
    if (hops.isEmpty() || !dialsOutOnly || (fastest == null && sharesNetwork(self, peer))) {
      hops.add(0, peer.id());
    }
    return hops;
  }

  static boolean canRelay(Member member) {
    return member.status().usable()
        && member.relaying().supported()
        && !member.relaying().dialsOutOnly();
  }

  /** Private addresses repeat between sites. Without a site, only an answer shows a neighbour. */
  private static boolean sharesNetwork(Member self, Member peer) {
    String site = siteOf(self);
    return site.equals(siteOf(peer))
        && (!site.isEmpty() || (self.relaying().dialsOutOnly() && hasAnswered(peer)));
  }

  /** Returns the names of the relays that a node advertises. */
  public static List<String> relayNames(MembershipView view, NodeId id) {
    return view.member(id).stream()
        .flatMap(member -> member.relaying().relays().stream())
        .map(relay -> nameOf(view, relay))
        .toList();
  }

  /** Returns a node's name, or the start of its id if it has none. */
  public static String nameOf(MembershipView view, NodeId id) {
    return view.member(id)
        .map(member -> member.state().labels().get("name"))
        .orElse(id.shortName());
  }

  static String siteOf(Member member) {
    return member.state().labels().getOrDefault("site", "");
  }

  /** True if the latest probe of the member was answered without a relay. */
  static boolean hasAnswered(Member member) {
    return isDirect(member) && member.rttNanos() >= 0;
  }

  private static boolean isDirect(Member member) {
    return member.reachability() instanceof Reachability.Direct;
  }
}
