// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.mesh;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Derives the paths to a peer from the membership and from {@link PathChecks}. A path is named by
 * its first hop: the peer for a direct connection, and otherwise a relay, which may be this node.
 */
public final class PeerPaths {
  /** The relays that one call or one round of checks tries. */
  static final int MAX_RELAYS = 3;

  /**
   * What connections and checks have shown of the paths to one peer.
   *
   * @param broken the first hops that failed, and have not passed a check since
   * @param working the first hop that passed the last round of checks; null if none did
   */
  record Findings(Set<NodeId> broken, @Nullable NodeId working) {
    static final Findings NONE = new Findings(Set.of(), null);

    Findings {
      broken = Set.copyOf(broken);
    }

    boolean works(NodeId hop) {
      return working != null && working.equals(hop);
    }

    Findings withBroken(NodeId hop) {
      Set<NodeId> all = new HashSet<>(broken);
      all.add(hop);
      return new Findings(all, working);
    }
  }

  private PeerPaths() {}

  /** Returns the relays to a peer behind a NAT, best first; empty if its first path is direct. */
  public static List<NodeId> relays(MembershipView view, Member peer) {
    if (!peer.relaying().dialsOutOnly()) {
      return List.of();
    }
    List<NodeId> hops = behindNat(view, peer);
    return hops.get(0).equals(peer.id()) ? List.of() : hops;
  }

  /** Returns the relay through which gossip reaches a peer; empty if it needs none. */
  public static Optional<NodeId> firstRelay(MembershipView view, Member peer) {
    return Optional.of(firstHops(view, peer, Findings.NONE).get(0))
        .filter(hop -> !hop.equals(peer.id()));
  }

  /** Returns the first hops of the paths for a call, best first. There is at least one. */
  static List<NodeId> firstHops(MembershipView view, Member peer, Findings known) {
    if (peer.relaying().dialsOutOnly()) {
      return behindNat(view, peer).stream()
          .sorted(Comparator.comparing(known.broken()::contains))
          .toList();
    }
    boolean confirmed = known.working() != null && known.broken().contains(peer.id());
    if (known.works(peer.id()) || !(confirmed || isBehindBrokenLink(peer))) {
      return List.of(peer.id());
    }
    List<NodeId> hops = new ArrayList<>(detours(view, peer, known));
    // Until a check confirms it, gossip may have lost its packets by chance.
    if (!confirmed || hops.isEmpty()) {
      hops.add(peer.id());
    }
    return hops;
  }

  /** Returns the first hops for a round of checks, the preferred first. There is at least one. */
  static List<NodeId> toCheck(MembershipView view, Member peer, Findings known) {
    return peer.relaying().dialsOutOnly()
        ? behindNat(view, peer)
        : Stream.concat(Stream.of(peer.id()), detours(view, peer, known).stream().limit(MAX_RELAYS))
            .toList();
  }

  /** True if a peer accepts connections, but gossip reaches it only through a helper. */
  static boolean isBehindBrokenLink(Member peer) {
    return helperOf(peer) != null && !peer.relaying().dialsOutOnly();
  }

  /** Returns the members that may lead around a broken link to a peer, best first. */
  public static List<NodeId> detours(MembershipView view, Member peer) {
    return detours(view, peer, Findings.NONE);
  }

  static List<NodeId> detours(MembershipView view, Member peer, Findings known) {
    Member self = view.members().get(view.self());
    if (self == null || self.id().equals(peer.id()) || !peer.relaying().supported()) {
      return List.of();
    }
    return view.members().values().stream()
        .filter(relay -> !relay.id().equals(self.id()) && !relay.id().equals(peer.id()))
        .filter(relay -> canRelay(relay) && isDirect(relay))
        .sorted(
            Comparator.comparing((Member relay) -> known.broken().contains(relay.id()))
                .thenComparing(relay -> !known.works(relay.id()))
                .thenComparing(relay -> !Objects.equals(relay.id(), helperOf(peer)))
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

  private static List<NodeId> behindNat(MembershipView view, Member peer) {
    NodeId fastest = helperOf(peer);
    Member self = view.members().get(view.self());
    if (!peer.relaying().supported() || self == null || self.id().equals(peer.id())) {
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
    return hops;
  }

  public static boolean canRelay(Member member) {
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
