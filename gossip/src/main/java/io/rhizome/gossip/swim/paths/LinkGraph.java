// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.paths;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The links between the usable members that announce a {@link LinkList}. Immutable.
 *
 * <p>A member may lie. A link therefore counts only if both ends list it, or if one does and the
 * other's list is partial. It is as slow and as dear as the worse of the two says.
 */
public final class LinkGraph {
  public static final LinkGraph EMPTY = new LinkGraph(new TreeMap<>());

  /** The cost of a path that does not exist. */
  static final long NO_PATH = Long.MAX_VALUE;

  /** Exceeds the delay of any path, so the path with the fewest metered links wins. */
  static final long METERED_NANOS = 100_000_000_000L;

  /** Exceeds the cost of any open path, so a closed link is the last resort. */
  private static final long CLOSED_NANOS = 10 * METERED_NANOS;

  /** Exceeds the cost of any path, so the path that shares least with failed ones wins. */
  static final long FAILED_NANOS = 10 * CLOSED_NANOS;

  /** Stands for the work of a relay. Of two equally fast paths, the shorter one wins. */
  private static final long LINK_NANOS = 1_000_000;

  private final List<NodeId> ids;
  private final long[] keys;
  private final List<LinkList> lists;
  private final List<List<Edge>> edges = new ArrayList<>();

  private record Edge(int to, long delayNanos, long costNanos) {}

  /** A cost for each link and relay of a path, because its fault does not show who caused it. */
  record Penalty(RelayPath relayPath, long nanosEach) {
    /** Returns the penalty whose parts add up to a time. */
    static Penalty spread(RelayPath relayPath, long nanos) {
      return new Penalty(relayPath, nanos / (2L * relayPath.relays().size() + 1));
    }
  }

  /** The end of a path, from which {@code before} leads back to its start. */
  private record Step(int node, long costNanos, long delayNanos, @Nullable Step before) {}

  public LinkGraph(SortedMap<NodeId, LinkList> announced) {
    this(announced, (one, other) -> false);
  }

  private LinkGraph(SortedMap<NodeId, LinkList> announced, BiPredicate<NodeId, NodeId> isClosed) {
    ids = List.copyOf(announced.keySet());
    lists = List.copyOf(announced.values());
    keys = ids.stream().mapToLong(LinkList::keyOf).toArray();
    ids.forEach(id -> edges.add(new ArrayList<>()));
    for (int from = 0; from < keys.length; from++) {
      for (LinkList.Link link : lists.get(from).links()) {
        addEdge(from, link, isClosed);
      }
    }
  }

  private void addEdge(int from, LinkList.Link link, BiPredicate<NodeId, NodeId> isClosed) {
    int to = Arrays.binarySearch(keys, link.key());
    if (to < 0 || to == from) {
      return;
    }
    LinkList.Link back = lists.get(to).find(keys[from]);
    if (back == null && !lists.get(to).partial()) {
      return;
    }
    long delayNanos = Math.max(link.delayNanos(), back == null ? 0 : back.delayNanos());
    boolean metered = link.metered() || (back != null && back.metered());
    long costNanos =
        delayNanos
            + LINK_NANOS
            + (metered ? METERED_NANOS : 0)
            + (isClosed.test(ids.get(from), ids.get(to)) ? CLOSED_NANOS : 0);
    edges.get(from).add(new Edge(to, delayNanos, costNanos));
    if (back == null) {
      edges.get(to).add(new Edge(from, delayNanos, costNanos));
    }
  }

  /**
   * Reads the lists in a view. {@link RelayPathSelector#graph} keeps the result until they change.
   */
  public static LinkGraph of(MembershipView view) {
    return of(view, (one, other) -> false);
  }

  static LinkGraph of(MembershipView view, BiPredicate<Member, Member> isClosed) {
    SortedMap<NodeId, LinkList> lists = new TreeMap<>();
    for (Member member : view.members().values()) {
      LinkList list = LinkList.decode(labelOf(member));
      if (list != null) {
        lists.put(member.id(), list);
      }
    }
    return new LinkGraph(
        lists,
        (one, other) ->
            isClosed.test(view.member(one).orElseThrow(), view.member(other).orElseThrow()));
  }

  static @Nullable String labelOf(Member member) {
    return member.status().usable() ? member.state().labels().get(LinkList.LABEL) : null;
  }

  /** True if nobody announces links, as in a mesh in which all reach all. */
  public boolean isEmpty() {
    return ids.isEmpty();
  }

  private int indexOf(NodeId id) {
    int index = Arrays.binarySearch(keys, LinkList.keyOf(id));
    return index >= 0 && ids.get(index).equals(id) ? index : -1;
  }

  private List<Edge> edgesOf(NodeId id) {
    int index = indexOf(id);
    return index < 0 ? List.of() : edges.get(index);
  }

  private @Nullable Edge edge(NodeId one, NodeId other) {
    int to = indexOf(other);
    for (Edge edge : edgesOf(one)) {
      if (edge.to() == to) {
        return edge;
      }
    }
    return null;
  }

  public List<NodeId> neighbours(NodeId id) {
    return edgesOf(id).stream().map(edge -> ids.get(edge.to())).toList();
  }

  /** Returns the round trip of a link; -1 if there is none. */
  public long delayNanos(NodeId one, NodeId other) {
    Edge edge = edge(one, other);
    return edge == null ? -1 : edge.delayNanos();
  }

  /** True if two members list all their neighbours, and have no link. */
  public boolean rulesOutLink(NodeId one, NodeId other) {
    return listsAll(one) && listsAll(other) && edge(one, other) == null;
  }

  private boolean listsAll(NodeId id) {
    int index = indexOf(id);
    return index >= 0 && !lists.get(index).partial();
  }

  /** Returns the number of links on the best path; -1 if there is none. */
  public int links(NodeId from, NodeId to) {
    RelayPath relayPath = best(from, to, relay -> true);
    return relayPath == null ? -1 : relayPath.relays().size() + 1;
  }

  /** Returns the best permitted path, which may be direct; null if there is none. */
  public @Nullable RelayPath best(NodeId from, NodeId to, Predicate<NodeId> mayRelay) {
    return new Tree(from, RelayPath.MAX_LINKS, mayRelay, List.of(), null).relayPathTo(to);
  }

  /** Returns the best permitted path that has a relay, with these penalties. */
  @Nullable RelayPath bestAround(
      NodeId from, NodeId to, Predicate<NodeId> mayRelay, List<Penalty> penalties) {
    return new Tree(from, RelayPath.MAX_LINKS, mayRelay, penalties, to).relayPathTo(to);
  }

  /** Returns the best paths from one member to all others. */
  public Tree treeFrom(NodeId from, int maxLinks) {
    return new Tree(from, maxLinks, relay -> true, List.of(), null);
  }

  /** Returns the cost by which paths are compared, or {@link #NO_PATH}. */
  long costNanos(NodeId from, RelayPath relayPath, List<Penalty> penalties) {
    long nanos = 0;
    NodeId at = from;
    for (NodeId next : relayPath.nodes()) {
      Edge edge = edge(at, next);
      if (edge == null) {
        return NO_PATH;
      }
      nanos += edge.costNanos() + penaltyNanos(from, at, next, penalties);
      at = next;
    }
    return nanos;
  }

  private static long penaltyNanos(NodeId start, NodeId from, NodeId to, List<Penalty> penalties) {
    long nanos = 0;
    for (Penalty penalty : penalties) {
      RelayPath relayPath = penalty.relayPath();
      int index = relayPath.relays().indexOf(from);
      if (index >= 0 || from.equals(start)) {
        NodeId next =
            index + 1 < relayPath.relays().size()
                ? relayPath.relays().get(index + 1)
                : relayPath.peer();
        nanos += ((index >= 0 ? 1 : 0) + (next.equals(to) ? 1 : 0)) * penalty.nanosEach();
      }
    }
    return nanos;
  }

  /** The best paths from one member, by Bellman and Ford. Each round adds one link. */
  public final class Tree {
    private final @Nullable Step[] best = new Step[keys.length];

    private Tree(
        NodeId from,
        int maxLinks,
        Predicate<NodeId> mayRelay,
        List<Penalty> penalties,
        @Nullable NodeId notDirectly) {
      int start = indexOf(from);
      if (start < 0) {
        return;
      }
      int shunned = notDirectly == null ? -1 : indexOf(notDirectly);
      Step first = new Step(start, 0, 0, null);
      best[start] = first;
      List<Step> ends = List.of(first);
      for (int round = 0; round < maxLinks && !ends.isEmpty(); round++) {
        List<Step> improved = new ArrayList<>();
        for (Step end : ends) {
          for (Edge edge : edges.get(end.node())) {
            long nanos =
                end.costNanos()
                    + edge.costNanos()
                    + penaltyNanos(from, ids.get(end.node()), ids.get(edge.to()), penalties);
            if (nanos < costTo(edge.to()) && (round > 0 || edge.to() != shunned)) {
              Step step = new Step(edge.to(), nanos, end.delayNanos() + edge.delayNanos(), end);
              best[edge.to()] = step;
              improved.add(step);
            }
          }
        }
        improved.removeIf(
            step -> step.costNanos() > costTo(step.node()) || !mayRelay.test(ids.get(step.node())));
        ends = improved;
      }
    }

    private long costTo(int node) {
      Step step = best[node];
      return step == null ? NO_PATH : step.costNanos();
    }

    private @Nullable Step stepTo(NodeId to) {
      int index = indexOf(to);
      return index < 0 ? null : best[index];
    }

    /** True if the path to a member has a metered or closed link, as all its paths then do. */
    public boolean isMetered(NodeId to) {
      Step last = stepTo(to);
      return last != null && last.costNanos() >= METERED_NANOS;
    }

    /** Returns the path to a member; null if there is none. */
    public @Nullable RelayPath relayPathTo(NodeId to) {
      Step last = stepTo(to);
      if (last == null) {
        return null;
      }
      List<NodeId> relays = new ArrayList<>();
      for (Step step = last.before(); step != null && step.before() != null; step = step.before()) {
        relays.add(0, ids.get(step.node()));
      }
      return new RelayPath(relays, to);
    }

    /** Returns the round trip of the path to a member; -1 if there is none. */
    public long delayNanos(NodeId to) {
      Step last = stepTo(to);
      return last == null ? -1 : last.delayNanos();
    }
  }
}
