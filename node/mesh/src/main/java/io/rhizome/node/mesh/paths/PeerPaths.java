// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.paths;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Derives from the membership which nodes may lead to a peer. {@link PathTable} ranks them. A first
 * hop is the peer for a direct connection, and otherwise a relay, which may be this node.
 */
public final class PeerPaths {
  private PeerPaths() {}

  /** Returns the relays to a peer behind a NAT, best first; empty if its first path is direct. */
  public static List<NodeId> relays(MembershipView view, Member peer) {
    if (!peer.relaying().dialsOutOnly()) {
      return List.of();
    }
    List<NodeId> hops = behindNat(view, peer);
    return hops.get(0).equals(peer.id()) ? List.of() : hops;
  }

  /** False if a member can only dial out, and does not share this node's network. */
  public static boolean canDial(MembershipView view, NodeId id) {
    return view.member(id).map(member -> relays(view, member).isEmpty()).orElse(true);
  }

  /** True if gossip suspects a member, and reaches it in no way. */
  public static boolean seemsDown(Member member) {
    return member.status() == Member.Status.SUSPECT
        && member.reachability() instanceof Reachability.None;
  }

  /** True if a peer accepts connections, but gossip reaches it only through a helper. */
  static boolean isBehindBrokenLink(Member peer) {
    return helperOf(peer) != null && !peer.relaying().dialsOutOnly();
  }

  /** Returns the members that may lead around a broken link to a peer, best first. */
  public static List<NodeId> detours(MembershipView view, Member peer) {

    Member self = view.members().get(view.self());
    if (self == null || self.id().equals(peer.id())) {
      return List.of();
    }
    return view.members().values().stream()
        .filter(relay -> !relay.id().equals(self.id()) && !relay.id().equals(peer.id()))
        .filter(relay -> canRelay(relay) && isDirect(relay))
        .sorted(
            Comparator.comparing((Member relay) -> !Objects.equals(relay.id(), helperOf(peer)))
                .thenComparing(relay -> !isWellPlaced(relay, self, peer))
                .thenComparingLong(relay -> hasAnswered(relay) ? relay.rttNanos() : Long.MAX_VALUE))
        .map(Member::id)
        .toList();
  }

  /** A detour within a site should stay there. One between two sites may need a third site. */
  private static boolean isWellPlaced(Member relay, Member self, Member peer) {
    String site = siteOf(relay);
    return siteOf(self).equals(siteOf(peer))
        ? site.equals(siteOf(self))
        : !site.equals(siteOf(self)) && !site.equals(siteOf(peer));
  }

  /** Gossip probes through several members at once, and names the one that answered first. */
  private static @Nullable NodeId helperOf(Member peer) {
    return peer.reachability() instanceof Reachability.Via via ? via.relay() : null;
  }

  /** Returns the first hops to a peer that can only dial out, best first. There is at least one. */
  public static List<NodeId> behindNat(MembershipView view, Member peer) {
    NodeId fastest = helperOf(peer);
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
    if (hops.isEmpty() || (fastest == null && sharesNetwork(self, peer))) {
      hops.add(0, peer.id());
    }
    return Collections.unmodifiableList(hops);
  }

  public static boolean canRelay(Member member) {
    return member.status().usable() && !member.relaying().dialsOutOnly();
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

  /** Returns the names of nodes, separated by commas. */
  public static String namesOf(MembershipView view, List<NodeId> ids) {
    return ids.stream().map(id -> nameOf(view, id)).collect(Collectors.joining(", "));
  }

  public static String siteOf(Member member) {
    return member.state().labels().getOrDefault("site", "");
  }

  /** True if the latest probe of the member was answered without a relay. */
  public static boolean hasAnswered(Member member) {
    return isDirect(member) && member.rttNanos() >= 0;
  }

  private static boolean isDirect(Member member) {
    return member.reachability() instanceof Reachability.Direct;
  }
}
