// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.members.MemberTable;
import io.rhizome.gossip.swim.members.Peer;
import io.rhizome.gossip.swim.paths.LinkList;
import io.rhizome.gossip.swim.paths.LinkList.Need;
import io.rhizome.gossip.swim.records.OwnRecords;
import io.rhizome.gossip.swim.records.SignedRecord;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Chooses the neighbours that this node lists, and decides when a change is worth a new record. */
final class OwnLinks {
  private static final long SECOND = 1_000_000_000L;

  /** A delay is announced again if it has changed by a quarter, and by this much more. */
  private static final long MARGIN_NANOS = 4_000_000;

  /** The least time between records for changes that break no path. */
  private static final long PAUSE_NANOS = 3 * SECOND;

  private static final long METERED_PAUSE_NANOS = 300 * SECOND;

  private final NodeId self;
  private final OwnRecords own;
  private final MemberTable table;
  private final Consumer<SignedRecord> spread;
  private @Nullable LinkList announced;
  private long announcedNanos;

  OwnLinks(NodeId self, OwnRecords own, MemberTable table, Consumer<SignedRecord> spread) {
    this.self = self;
    this.own = own;
    this.table = table;
    this.spread = spread;
    announced = own.published().links();
  }

  /** True if the member answers directly, and a circuit can pass the link in both directions. */
  boolean isLinked(Peer peer) {
    if (!peer.link.isNeighbour()) {
      return false;
    }
    return peer.dialsOutOnly() == own.dialsOutOnly()
        || peer.isIn(own.site())
        || peer.contact.relays().contains(self)
        || own.relays().contains(peer.id);
  }

  void withdraw() {
    if (announced != null) {
      announced = null;
      spread.accept(own.publishLinks(null));
    }
  }

  /** Announces the neighbours, unless the last list is good enough. */
  void update(long now, Need need, boolean sparse, List<Peer> neighbours) {
    boolean partial = neighbours.size() > LinkList.MAX_LINKS;
    LinkList next =
        new LinkList(
            need,
            partial,
            (partial ? mostUseful(neighbours) : neighbours)
                .stream()
                    .map(peer ->
                        new LinkList.Link(
                            LinkList.keyOf(peer.id), peer.delay().nanos(), peer.metered))
                    .toList());
    if (announced == null || isDue(now, announced, next, sparse)) {
      announced = next;
      announcedNanos = now;
      spread.accept(own.publishLinks(next));
    }
  }

  private boolean isDue(long now, LinkList last, LinkList next, boolean sparse) {
    boolean sameLinks =
        last.links().size() == next.links().size() && last.partial() == next.partial();
    boolean sameDelays = true;
    for (LinkList.Link link : next.links()) {
      LinkList.Link before = last.find(link.key());
      if (before == null || before.metered() != link.metered()) {
        sameLinks = false;
      } else {
        sameDelays &=
            Math.abs(link.delayNanos() - before.delayNanos())
                <= before.delayNanos() / 4 + MARGIN_NANOS;
      }
    }
    if (last.need() != next.need() || (sparse && !sameLinks)) {
      return true;
    }
    // Each record reaches every member, so the pause grows with the mesh.
    long pauseNanos =
        Math.max(
            table.usable().meteredCount() > 0 ? METERED_PAUSE_NANOS : PAUSE_NANOS,
            table.usableCount() * SECOND / 2);
    return !(sameLinks && sameDelays) && now - announcedNanos >= pauseNanos;
  }

  /**
   * Prefers the neighbours that lead to most members out of this node's reach, so that the one link
   * between two large groups is listed. A neighbour with a complete list has named the link itself.
   */
  private List<Peer> mostUseful(List<Peer> neighbours) {
    Set<Long> silent = new TreeSet<>();
    for (Peer peer : table.usable()) {
      if (peer.isDistant() || peer.link.isSilent()) {
        silent.add(LinkList.keyOf(peer.id));
      }
    }
    Map<Peer, Long> use = new LinkedHashMap<>();
    for (Peer peer : neighbours) {
      LinkList list = peer.records.links();
      use.put(
          peer,
          list == null || !list.partial()
              ? -1
              : list.links().stream().filter(link -> silent.contains(link.key())).count());
    }
    LinkList last = announced;
    return neighbours.stream()
        .sorted(
            Comparator.comparingLong((Peer peer) -> -use.getOrDefault(peer, 0L))
                .thenComparing(peer -> last == null || last.find(LinkList.keyOf(peer.id)) == null)
                // Each node has another order, so that the lists of a group connect all of it.
                .thenComparingLong(peer -> peer.prefix * (self.prefix() | 1)))
        .limit(LinkList.MAX_LINKS)
        .toList();
  }
}
