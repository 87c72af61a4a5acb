// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.swim.members.MemberTable;
import io.rhizome.gossip.swim.members.Peer;
import io.rhizome.gossip.swim.members.Probe;
import io.rhizome.gossip.swim.members.RemoteSite;
import io.rhizome.gossip.swim.paths.LinkGraph;
import io.rhizome.gossip.swim.paths.LinkList;
import io.rhizome.gossip.swim.paths.LinkList.Need;
import io.rhizome.gossip.swim.paths.RelayPath;
import io.rhizome.gossip.swim.port.PacketSource;
import io.rhizome.gossip.swim.port.SwimOutput;
import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.swim.records.OwnRecords;
import io.rhizome.gossip.swim.records.SignedRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs membership in a mesh whose members do not all reach each other. SWIM's indirect probe spans
 * two links, so it would keep suspecting every member that is further away.
 *
 * <p>While any member has a {@link Need}, all announce their {@link OwnLinks}. If links are
 * missing, the mesh is <em>sparse</em>. A node then probes only its neighbours, and takes a member
 * to which the lists lead for alive; such a member is <em>distant</em>. If it fails, its neighbours
 * drop it from their lists, and plain SWIM declares it dead.
 */
final class LinkState {
  private static final long SECOND = 1_000_000_000L;

  /** The interval of ticks in a sparse mesh. Each probes one neighbour. */
  private static final long TICK_NANOS = SECOND / 4;

  /** The time for the lists to show a path to a member that has never answered this node. */
  private static final long FIRST_PATH_NANOS = 20 * SECOND;

  /** The time for them to show another way to a member that has lost its last. */
  private static final long NEXT_PATH_NANOS = 4 * SECOND;

  /** The metered sites to which a node keeps bridges beside that of the {@link SiteTree}. */
  private static final int MAX_BRIDGES = 3;

  private static final long SYNC_NANOS = 10 * SECOND;
  private static final long QUICK_SYNC_NANOS = 2 * SECOND;

  private final NodeId self;
  private final OwnRecords own;
  private final MemberTable table;
  private final PacketSender sender;
  private final LossCheck lossCheck;
  private final LinkListDemand demand;
  private final OwnLinks ownLinks;
  private final SlowLinks slowLinks;
  private final NeighbourSearch search;
  private final Flood flood;

  /** The last path to each distant member. */
  private final Map<Peer, Reach> reached = new LinkedHashMap<>();

  /** The highest need that concerns this node. */
  private Need level = Need.NONE;

  private SortedMap<NodeId, LinkList> lists = new TreeMap<>();
  private LinkGraph graph = LinkGraph.EMPTY;

  /** The near neighbours that this node probes and floods; none unless the mesh is sparse. */
  private List<Peer> watched = List.of();

  private List<Peer> bridged = List.of();
  private long sparseSinceNanos;
  private long reviewNanos;
  private long tickNanos;
  private long syncedNanos;

  /** True while a new member has no path, which a lost record may explain. */
  private boolean lacksPaths;

  /** True if no free path leads to some near member. A metered link between two others may. */
  private boolean lacksFreePaths;

  /** The same for the members that are alive. No list would give a path to one that has crashed. */
  private boolean lacksFreePathsToLiving;

  private long heardNanos = Long.MIN_VALUE / 2;

  /** A path, with the time at which the lists last showed it. */
  private record Reach(RelayPath relayPath, long rttNanos, long seenNanos) {}

  LinkState(
      NodeId self,
      OwnRecords own,
      Random random,
      MemberTable table,
      PacketSender sender,
      Consumer<SignedRecord> spread,
      long nowNanos) {
    this.self = self;
    this.own = own;
    this.table = table;
    this.sender = sender;
    lossCheck = new LossCheck(random, table, sender);
    demand = new LinkListDemand(table, lossCheck);
    slowLinks = new SlowLinks(sender);
    ownLinks = new OwnLinks(self, own, table, spread);
    search = new NeighbourSearch(random, table, sender, nowNanos);
    flood = new Flood(nowNanos);
    reviewNanos = nowNanos;
    tickNanos = nowNanos;
    syncedNanos = nowNanos;
  }

  void onNews(Message update) {
    if (level.isSparse()) {
      flood.add(update);
    }
  }

  void onPacket(long now, NodeId from, SwimOutput out) {
    heardNanos = now;
    lossCheck.onPacket(from);
    Peer peer = level.isSparse() ? table.get(from) : null;
    if (peer != null && !peer.metered && !peer.link.isNeighbour()) {
      search.greet(now, peer, out);
    }
  }

  /** Records the direct ack to a probe, before the member's link has it. */
  void onAnswer(long now, Probe probe, SwimOutput out) {
    demand.onAnswer(probe.peer);
    slowLinks.onAnswer(now, probe, out);
  }

  /** Handles an ack that belongs to no probe. */
  void onOtherAck(long now, PacketSource from, long nonce, SwimOutput out) {
    slowLinks.onAck(now, nonce);
    lossCheck.onAck(now, nonce, out);
    Peer peer = table.get(from.id());
    if (peer != null && search.onAck(now, peer, nonce)) {
      demand.onAnswer(peer);
      table.links().onAnswer(now, peer, from.link(), out);
    }
  }

  /** See {@link LinkListDemand#onMissed}. */
  boolean onMissed(Probe probe) {
    return demand.onMissed(probe, heardNanos >= probe.startedNanos);
  }

  /**
   * True if a failed probe needs no suspicion, because the member's other neighbours will drop it
   * within seconds if it has failed. They do not probe that often across a metered link, or in a
   * large group.
   */
  boolean leavesToNeighbours(Peer peer) {
    LinkList list = peer.records.links();
    return peer.isDistant()
        && (!peer.link.hasEverAnswered()
            || (list != null
                && !list.partial()
                && watched.size() < LinkList.MAX_LINKS
                && list.links().stream().noneMatch(LinkList.Link::metered)));
  }

  /** Returns the neighbour that leads to a distant member, or else the member itself. */
  Peer nextHop(Peer peer) {
    Reach reach = peer.isDistant() ? reached.get(peer) : null;
    Peer relay = reach == null ? null : table.get(reach.relayPath().relays().get(0));
    return relay == null ? peer : relay;
  }

  boolean isSparse() {
    return level.isSparse();
  }

  /** The metered neighbours that need a bridge, because the tree of sites may lack its links. */
  List<Peer> bridged() {
    return bridged;
  }

  /**
   * Returns a further partner for anti-entropy, or null if none is due. It leads to a random
   * distant member, because random partners would rarely lie across the one link between two
   * groups.
   */
  @Nullable Peer takeSyncPartner(long now, Random random) {
    if (reached.isEmpty() || now - syncedNanos < (lacksPaths ? QUICK_SYNC_NANOS : SYNC_NANOS)) {
      return null;
    }
    syncedNanos = now;
    Peer partner = nextHop(List.copyOf(reached.keySet()).get(random.nextInt(reached.size())));
    return partner.metered ? null : partner;
  }

  long nextDeadlineNanos(long fallback) {
    return level.isSparse() ? Math.min(fallback, tickNanos) : fallback;
  }

  void onTick(long now, Consumer<Peer> probe, SwimOutput out) {
    if (now - reviewNanos >= 0 || watched.stream().anyMatch(peer -> peer.link.isSilent())) {
      reviewNanos = now + SECOND;
      review(now, probe, out);
    }
    if (level.isSparse() && now - tickNanos >= 0) {
      tickNanos = now + TICK_NANOS;
      watched.stream()
          .filter(peer -> now - peer.probedNanos >= SECOND)
          .min(Comparator.comparingLong(peer -> peer.probedNanos))
          .ifPresent(probe);
    }
    flood.onTick(now, watched, sender, out);
  }

  private void review(long now, Consumer<Peer> probe, SwimOutput out) {
    // In a large mesh, most members are distant at first only because no ping has gone to them.
    List<Peer> relayed =
        reached.keySet().stream()
            .filter(peer -> peer.link.isSilent() || search.awaitsAnswer(peer))
            .toList();
    Need need = demand.review(now, relayed, slowLinks.review(), lacksFreePathsToLiving, out);
    SortedMap<NodeId, LinkList> current = table.linkLists();
    Need nearby = need;
    boolean askedFromAfar = false;
    for (Map.Entry<NodeId, LinkList> entry : current.entrySet()) {
      Need theirs = entry.getValue().need();
      if (table.isMetered(entry.getKey())) {
        askedFromAfar |= theirs == Need.ALL;
      } else if (theirs.compareTo(nearby) > 0) {
        nearby = theirs;
      }
    }
    setLevel(now, askedFromAfar ? Need.ALL : nearby, out);
    if (level == Need.NONE) {
      ownLinks.withdraw();
      return;
    }
    boolean allMetered = nearby == Need.ALL || (nearby == Need.NEAR && lacksFreePaths);
    List<Peer> candidates = candidates(allMetered);
    List<Peer> neighbours = candidates.stream().filter(ownLinks::isLinked).toList();
    ownLinks.update(now, need, level.isSparse(), neighbours);
    if (!level.isSparse()) {
      return;
    }
    LinkList listed = own.published().links();
    if (listed != null) {
      current.put(self, listed);
    }
    if (!current.equals(lists)) {
      lists = current;
      graph = new LinkGraph(current);
    }
    watched =
        neighbours.stream()
            .filter(peer ->
                !peer.metered && (listed == null || listed.find(LinkList.keyOf(peer.id)) != null))
            .limit(LinkList.MAX_LINKS)
            .toList();
    bridged = allMetered ? chooseBridges(neighbours) : List.of();
    findPaths(now, out);
    search.search(now, this::isTwoLinksAway, out);
    candidates.stream()
        .filter(peer -> peer.metered && !peer.link.isNeighbour() && !peer.link.isSilent())
        .min(Comparator.comparingLong(peer -> peer.probedNanos))
        .ifPresent(probe);
  }

  /** A member behind a NAT is reached through its own relay without any list. */
  private boolean hasRelayInReach(Peer peer) {
    return peer.dialsOutOnly()
        && peer.contact.relays().stream()
            .map(table::get)
            .anyMatch(relay ->
                relay != null
                    && relay.status.usable()
                    && relay.shownReachability.equals(Reachability.DIRECT));
  }

  private boolean isTwoLinksAway(Peer peer) {
    Reach reach = reached.get(peer);
    return reach != null && reach.relayPath().relays().size() == 1;
  }

  private void setLevel(long now, Need next, SwimOutput out) {
    if (next.isSparse() && !level.isSparse()) {
      sparseSinceNanos = now;
    } else if (level.isSparse() && !next.isSparse()) {
      table.all().ordered().forEach(peer -> table.links().setRelayPath(peer, null, -1, out));
      reached.clear();
      search.clear();
      watched = List.of();
      bridged = List.of();
    }
    level = next;
  }

  /**
   * Returns the members to which a link would be listed. A head office leaves out its other ships.
   */
  private List<Peer> candidates(boolean allMetered) {
    return table.all().ordered().stream()
        .filter(peer -> peer.status.usable())
        .filter(peer ->
            !peer.metered
                || (allMetered && !peer.leaf)
                || ((peer.leaf ? level == Need.ALL : level.isSparse())
                    && peer.records.links() != null))
        .toList();
  }

  /**
   * Of the near members that have a link to a site, the one with the lowest id keeps the bridge.
   */
  private List<Peer> chooseBridges(List<Peer> neighbours) {
    Set<RemoteSite> served = new LinkedHashSet<>();
    for (NodeId other : lists.headMap(self).keySet()) {
      if (!table.isMetered(other)) {
        for (NodeId id : graph.neighbours(other)) {
          Peer peer = table.get(id);
          if (peer != null && peer.site != null) {
            served.add(peer.site);
          }
        }
      }
    }
    List<Peer> offered = new ArrayList<>();
    for (Peer peer : neighbours) {
      if (peer.metered && !peer.leaf && peer.site != null && served.add(peer.site)) {
        offered.add(peer);
      }
    }
    // Sites that all reach each other form a ring by id. Otherwise, all would call the same three.
    offered.sort(Comparator.comparing((Peer peer) -> peer.id.compareTo(self) < 0));
    List<Peer> chosen = new ArrayList<>();
    for (Peer peer : offered) {
      if (chosen.size() < MAX_BRIDGES
          && chosen.stream().noneMatch(called -> leadsTo(called, peer))) {
        chosen.add(peer);
      }
    }
    return chosen;
  }

  /** True if a member keeps such bridges too, and has a link to the other. */
  private boolean leadsTo(Peer called, Peer other) {
    LinkList list = lists.get(called.id);
    return list != null && list.need() == Need.ALL && graph.delayNanos(called.id, other.id) >= 0;
  }

  private void findPaths(long now, SwimOutput out) {
    lacksPaths = false;
    LinkGraph.Tree forCalls = graph.treeFrom(self, RelayPath.MAX_LINKS);
    LinkGraph.Tree whole = graph.treeFrom(self, Integer.MAX_VALUE);
    List<Member.Status> withoutFreePath =
        table.usable().meteredCount() == 0 || now - sparseSinceNanos <= NEXT_PATH_NANOS
            ? List.of()
            : table.all().ordered().stream()
                .filter(peer ->
                    !peer.metered
                        && peer.status != Member.Status.LEFT
                        && !peer.link.isNeighbour()
                        && (whole.delayNanos(peer.id) < 0 || whole.isMetered(peer.id)))
                .map(peer -> peer.status)
                .toList();
    lacksFreePaths = !withoutFreePath.isEmpty();
    lacksFreePathsToLiving = withoutFreePath.contains(Member.Status.ALIVE);
    reached
        .entrySet()
        .removeIf(entry ->
            !mayBeDistant(now, entry.getKey())
                || now - entry.getValue().seenNanos() > NEXT_PATH_NANOS);
    for (Peer peer : table.all().ordered()) {
      if (!mayBeDistant(now, peer)) {
        table.links().setRelayPath(peer, null, -1, out);
        continue;
      }
      LinkGraph.Tree tree = forCalls.delayNanos(peer.id) < 0 ? whole : forCalls;
      RelayPath relayPath = tree.relayPathTo(peer.id);
      if (relayPath != null && !relayPath.isDirect()) {
        reached.put(peer, new Reach(relayPath, tree.delayNanos(peer.id), now));
      }
      Reach reach = reached.get(peer);
      if (reach != null) {
        List<NodeId> relays = reach.relayPath().relays();
        boolean callable = reach.seenNanos() == now && relays.size() < RelayPath.MAX_LINKS;
        table
            .links()
            .setRelayPath(
                peer,
                callable ? new Reachability.Via(relays.get(0)) : Reachability.NONE,
                reach.rttNanos(),
                out);
      } else {
        table
            .links()
            .setRelayPath(peer, awaitsFirstPath(now, peer) ? Reachability.NONE : null, -1, out);
        lacksPaths |= peer.isDistant();
      }
    }
  }

  /** A suspect that does not refute is probed by all, so that no false list keeps it alive. */
  private boolean mayBeDistant(long now, Peer peer) {
    return peer.status.usable()
        && (peer.metered ? peer.link.isSilent() : !peer.link.isNeighbour())
        && !hasRelayInReach(peer)
        && (peer.suspicion == null || !peer.suspicion.isOverdue(now));
  }

  private boolean awaitsFirstPath(long now, Peer peer) {
    return !peer.link.hasEverAnswered()
        && peer.link.relay() == null
        && !peer.metered
        && now - Math.max(sparseSinceNanos, peer.sinceNanos) < FIRST_PATH_NANOS;
  }
}
