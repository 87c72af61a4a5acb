// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.view;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.gossip.swim.paths.RelayPath;
import io.rhizome.node.mesh.paths.PathTable;
import io.rhizome.node.models.placement.Failover;
import io.rhizome.node.policy.routing.Routing;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Cost;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.LinkState;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Peers;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteRules;
import io.rhizome.scheduler.SlowStart;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Builds the routers' {@link ClusterView}s from membership, model residency, peer statistics and
 * this node's load.
 *
 * <p>The holder index is refreshed at most once in {@value #MAX_AGE_NANOS} ns, and only for
 * requested models. A node's load is read only if the node is a candidate. Thread-safe.
 */
public final class ClusterViewBuilder {
  private static final long MAX_AGE_NANOS = 2_000_000;

  private final Supplier<MembershipView> membership;
  private final Supplier<List<Residency>> resident;
  private final LongFunction<Load> ownLoad;
  private final Routing routing;
  private final Peers peers;
  private final PathTable paths;
  private volatile Index latest;
  private final AtomicInteger failoverChanges = new AtomicInteger();
  private volatile Failover failover = Failover.NONE;

  /**
   * Creates the builder and its first index.
   *
   * @param resident this node's models
   * @param ownLoad this node's load at a given time
   * @param routing supplies route rules and node locations
   */
  public ClusterViewBuilder(
      Supplier<MembershipView> membership,
      Supplier<List<Residency>> resident,
      LongFunction<Load> ownLoad,
      Routing routing,
      Peers peers,
      PathTable paths,
      long nowNanos) {
    this.membership = membership;
    this.resident = resident;
    this.ownLoad = ownLoad;
    this.routing = routing;
    this.peers = peers;
    this.paths = paths;
    MembershipView members = membership.get();
    peers.retain(members.members().keySet());
    this.latest = new Index(members, resident.get(), SlowStart.since(nowNanos), nowNanos);
  }

  /** Sets the rules of failover. Call it again whenever their answers change. */
  public void setFailover(Failover rules) {
    failover = rules;
    failoverChanges.incrementAndGet();
  }

  /** Returns the current view, with the load of the nodes' own executors. */
  public ClusterView current(long nowNanos) {
    return current(nowNanos, peers, ownLoad);
  }

  /** Returns the current view, with the load of one {@code LoadDomain}. */
  public ClusterView current(long nowNanos, Peers peerStats, LongFunction<Load> here) {
    return current(nowNanos, peerStats, here, null);
  }

  /** Returns the same for one request: each node's service time is that request's own. */
  public ClusterView current(
      long nowNanos, Peers peerStats, LongFunction<Load> here, @Nullable Request request) {
    Index index = latest;
    if (nowNanos - index.checkedNanos > MAX_AGE_NANOS) {
      index = renewed(index, nowNanos);
      latest = index;
    }
    return new Snapshot(index, nowNanos, peerStats, here, request);
  }

  private Index renewed(Index index, long nowNanos) {
    MembershipView members = membership.get();
    List<Residency> own = resident.get();
    boolean sameMembers = members.version() == index.members.version();
    boolean sameHere = own.equals(index.own) && index.failoverVersion == failoverChanges.get();
    if (sameMembers && sameHere) {
      index.checkedNanos = nowNanos;
      return index;
    }
    boolean onlyPaths = differOnlyInPaths(members, index.members);
    SlowStart slowStart =
        onlyPaths
            ? index.slowStart
            : index.slowStart.after(index.members, index.checkedNanos, members);
    Index next = new Index(members, own, slowStart, nowNanos);
    if (!onlyPaths) {
      peers.retain(members.members().keySet());
    } else if (sameHere && next.failoverVersion == index.failoverVersion) {
      next.holders.putAll(index.holders);
    }
    return next;
  }

  /** In a large mesh, most new views have only a new round-trip time, and so the same holders. */
  @SuppressWarnings("ReferenceEquality") // Views share the entries that have not changed.
  private static boolean differOnlyInPaths(MembershipView view, MembershipView earlier) {
    if (view.members().size() != earlier.members().size()) {
      return false;
    }
    Iterator<Member> others = earlier.members().values().iterator();
    for (Member member : view.members().values()) {
      Member other = others.next();
      if (member != other
          && !(member.id().equals(other.id())
              && member.status() == other.status()
              && member.incarnation() == other.incarnation()
              && member.state().equals(other.state()))) {
        return false;
      }
    }
    return true;
  }

  /** Returns whether the id belongs to a member other than this node. */
  boolean isMember(NodeId id) {
    MembershipView members = membership.get();
    return !id.equals(members.self()) && members.members().containsKey(id);
  }

  /** Returns a node's name, or its short id if it has none. */
  public String nameOf(NodeId id) {
    return membership
        .get()
        .member(id)
        .map(member -> member.state().labels().get("name"))
        .orElseGet(id::shortName);
  }

  /** The holders of each model, for one membership version and one list of local models. */
  private final class Index {
    final int failoverVersion = failoverChanges.get();
    final MembershipView members;
    final List<Residency> own;
    final SlowStart slowStart;
    final Map<String, Holders> holders = new ConcurrentHashMap<>();
    volatile long checkedNanos;

    Index(MembershipView members, List<Residency> own, SlowStart slowStart, long nowNanos) {
      this.members = members;
      this.slowStart = slowStart;
      this.own = List.copyOf(own);
      this.checkedNanos = nowNanos;
    }

    Holders holders(String model) {
      Holders known = holders.get(model);
      return known != null ? known : find(model);
    }

    /** Models without holders are not cached, because clients can send any number of names. */
    private Holders find(String model) {
      HoldersBuilder found = new HoldersBuilder(model, failover);
      for (Member member : members.members().values()) {
        boolean self = member.id().equals(members.self());
        found.add(member, self ? own : member.state().models(), self || member.status().usable());
      }
      if (found.isEmpty()) {
        return Holders.NONE;
      }
      Holders all = found.build();
      holders.put(model, all);
      return all;
    }
  }

  /** The view at one moment. */
  private final class Snapshot implements ClusterView {
    private final Index index;
    private final long nowNanos;
    private final Peers peerStats;
    private final LongFunction<Load> here;
    private final @Nullable Request routed;

    /** The last node read, since a decision reads its winner several times. Races are harmless. */
    private @Nullable NodeView last;

    /**
     * The relays that were read, by node or by node and rules, so that a decision and the check of
     * it see the same.
     */
    private volatile @Nullable Map<Object, List<NodeId>> relays;

    Snapshot(
        Index index,
        long nowNanos,
        Peers peerStats,
        LongFunction<Load> here,
        @Nullable Request routed) {
      this.routed = routed;
      this.index = index;
      this.nowNanos = nowNanos;
      this.peerStats = peerStats;
      this.here = here;
    }

    @Override
    public NodeId self() {
      return index.members.self();
    }

    @Override
    public long nowNanos() {
      return nowNanos;
    }

    @Override
    public Holders holders(String model) {
      return index.holders(model);
    }

    @Override
    public Optional<NodeView> node(NodeId id) {
      NodeView node = last;
      if (node == null || !node.id().equals(id)) {
        node = read(id);
        if (node != null && routed != null && routed.work() > 0) {
          node = node.forWork(cost(id, routed.model()), routed.work());
        }
        last = node;
      }
      return Optional.ofNullable(node);
    }

    private @Nullable NodeView read(NodeId id) {
      Member member = index.members.members().get(id);
      if (id.equals(self())) {
        Place place = member == null ? Place.UNKNOWN : routing.place(member, member);
        return NodeView.here(id, here.apply(nowNanos), place);
      }
      return member == null || !member.status().usable() ? null : peer(member);
    }

    private NodeView peer(Member member) {
      boolean suspect = member.status() == Member.Status.SUSPECT;
      return peerStats.learnt(
          nowNanos,
          NodeView.unheard(
              member.id(),
              suspect,
              paths.reachability(nowNanos, index.members, member),
              member.rttNanos(),
              paths.relayPaths().isBehindMeteredLink(index.members, member)
                  ? placeAlongWay(member)
                  : place(member)));
    }

    /** Sums the prices of a way's links, and takes the state of any that is closed. */
    private Place placeAlongWay(Member member) {
      Member from = index.members.members().getOrDefault(self(), member);
      Place place = place(member).withLink(LinkState.OPEN);
      double pricePerGb = 0;
      for (NodeId id :
          new RelayPath(paths.relayPath(nowNanos, index.members, member), member.id()).nodes()) {
        Member next = index.members.members().getOrDefault(id, from);
        pricePerGb += routing.place(next, from).pricePerGb();
        if (place.link() == LinkState.OPEN) {
          place = place.withLink(paths.closedLinks().between(from, next));
        }
        from = next;
      }
      return place.withPrice(pricePerGb);
    }

    @Override
    public List<NodeId> relays(NodeId id) {
      Member member = index.members.members().get(id);
      return member == null || id.equals(self())
          ? List.of()
          : knownRelays()
              .computeIfAbsent(id, first -> paths.relays(nowNanos, index.members, member));
    }

    @Override
    public List<NodeId> relays(NodeId id, RouteRules rules) {
      List<NodeId> unrestricted = relays(id);
      Member member = unrestricted.isEmpty() ? null : index.members.members().get(id);
      return member == null
          ? unrestricted
          : knownRelays()
              .computeIfAbsent(
                  Map.entry(id, rules),
                  first ->
                      paths.relays(
                          nowNanos,
                          index.members,
                          member,
                          relay ->
                              rules.checkTransit(
                                      index
                                          .members
                                          .member(relay)
                                          .map(this::place)
                                          .orElse(Place.UNKNOWN))
                                  == null));
    }

    @Override
    public long modelNanos(NodeId id, String model) {
      return id.equals(self()) ? peerStats.ownModelNanos(model) : peerStats.modelNanos(id, model);
    }

    @Override
    public @Nullable Cost cost(NodeId id, String model) {
      return id.equals(self())
          ? peerStats.ownCost(nowNanos, model)
          : peerStats.cost(nowNanos, id, model);
    }

    @Override
    public boolean isMetered(NodeId id) {
      return !id.equals(self()) && paths.isMetered(id);
    }

    private Map<Object, List<NodeId>> knownRelays() {
      Map<Object, List<NodeId>> known = relays;
      if (known == null) {
        known = new ConcurrentHashMap<>();
        relays = known;
      }
      return known;
    }

    @Override
    public String name(NodeId id) {
      return nameOf(id);
    }

    @Override
    public long retryNanos(NodeId holder, Request request) {
      return peerStats.retryNanos(nowNanos, holder, request);
    }

    @Override
    public SlowStart slowStart() {
      return index.slowStart;
    }

    private Place place(Member member) {
      return routing.place(member, index.members.members().getOrDefault(self(), member));
    }

    @Override
    public RouteRules rules(Request request) {
      return routing.rules(request);
    }
  }
}
