// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.ways;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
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

  /** The cost of a way that does not exist. */
  static final long NO_WAY = Long.MAX_VALUE;

  /** Exceeds the delay of any way, so the way with the fewest metered links wins. */
  static final long METERED_NANOS = 100_000_000_000L;

  /** Exceeds the cost of any way, so the way that shares least with failed ones wins. */
  private static final long FAILED_NANOS = 10 * METERED_NANOS;

  /** Stands for the work of a relay. Of two equally fast ways, the shorter one wins. */
  private static final long LINK_NANOS = 1_000_000;

  private final List<NodeId> ids;
  private final long[] keys;
  private final List<LinkList> lists;
  private final List<List<Edge>> edges = new ArrayList<>();

  private record Edge(int to, long delayNanos, boolean metered) {
    long costNanos() {
      return delayNanos + LINK_NANOS + (metered ? METERED_NANOS : 0);
    }
  }

  /** The end of a way, from which {@code before} leads back to its start. */
  private record Step(int node, long costNanos, long delayNanos, @Nullable Step before) {}

  public LinkGraph(SortedMap<NodeId, LinkList> announced) {
    ids = List.copyOf(announced.keySet());
    lists = List.copyOf(announced.values());
    keys = ids.stream().mapToLong(LinkList::keyOf).toArray();
    ids.forEach(id -> edges.add(new ArrayList<>()));
    for (int from = 0; from < keys.length; from++) {
      for (LinkList.Link link : lists.get(from).links()) {
        addEdge(from, link);
      }
    }
  }

  private void addEdge(int from, LinkList.Link link) {
    int to = Arrays.binarySearch(keys, link.key());
    if (to < 0 || to == from) {
      return;
    }
    LinkList.Link back = lists.get(to).find(keys[from]);
    if (back != null) {
      edges
          .get(from)
          .add(
              new Edge(
                  to,
                  Math.max(link.delayNanos(), back.delayNanos()),
                  link.metered() || back.metered()));
    } else if (lists.get(to).partial()) {
      edges.get(from).add(new Edge(to, link.delayNanos(), link.metered()));
      edges.get(to).add(new Edge(from, link.delayNanos(), link.metered()));
    }
  }

  /** Reads the lists in a view. {@link WayChoice#graph} keeps the result until they change. */
  public static LinkGraph of(MembershipView view) {
    SortedMap<NodeId, LinkList> lists = new TreeMap<>();
    for (Member member : view.members().values()) {
      LinkList list = LinkList.decode(labelOf(member));
      if (list != null) {
        lists.put(member.id(), list);
      }
    }
    return new LinkGraph(lists);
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

  /** Returns the number of links on the best way; -1 if there is none. */
  public int links(NodeId from, NodeId to) {
    Way way = best(from, to, relay -> true);
    return way == null ? -1 : way.relays().size() + 1;
  }

  /** Returns the best permitted way, which may be direct; null if there is none. */
  public @Nullable Way best(NodeId from, NodeId to, Predicate<NodeId> mayRelay) {
    return new Tree(from, Way.MAX_LINKS, mayRelay, List.of(), null).wayTo(to);
  }

  /** Returns the best permitted way that has a relay, and shares least with the failed ways. */
  @Nullable Way bestAround(NodeId from, NodeId to, Predicate<NodeId> mayRelay, List<Way> failed) {
    return new Tree(from, Way.MAX_LINKS, mayRelay, failed, to).wayTo(to);
  }

  /** Returns the best ways from one member to all others. */
  public Tree treeFrom(NodeId from, int maxLinks) {
    return new Tree(from, maxLinks, relay -> true, List.of(), null);
  }

  /** Returns the cost by which ways are compared, or {@link #NO_WAY}. */
  long costNanos(NodeId from, Way way, List<Way> failed) {
    long nanos = 0;
    NodeId at = from;
    for (NodeId next : way.nodes()) {
      Edge edge = edge(at, next);
      if (edge == null) {
        return NO_WAY;
      }
      nanos += edge.costNanos() + penaltyNanos(from, at, next, failed);
      at = next;
    }
    return nanos;
  }

  /** A failure does not show who caused it, so it counts against each link and relay of its way. */
  private static long penaltyNanos(NodeId start, NodeId from, NodeId to, List<Way> failed) {
    int count = 0;
    for (Way way : failed) {
      int index = way.relays().indexOf(from);
      if (index >= 0 || from.equals(start)) {
        NodeId next = index + 1 < way.relays().size() ? way.relays().get(index + 1) : way.peer();
        count += (index >= 0 ? 1 : 0) + (next.equals(to) ? 1 : 0);
      }
    }
    return count * FAILED_NANOS;
  }

  /** The best ways from one member, by Bellman and Ford. Each round adds one link. */
  public final class Tree {
    private final @Nullable Step[] best = new Step[keys.length];

    private Tree(
        NodeId from,
        int maxLinks,
        Predicate<NodeId> mayRelay,
        List<Way> failed,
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
                    + penaltyNanos(from, ids.get(end.node()), ids.get(edge.to()), failed);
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
      return step == null ? NO_WAY : step.costNanos();
    }

    private @Nullable Step stepTo(NodeId to) {
      int index = indexOf(to);
      return index < 0 ? null : best[index];
    }

    /** True if the way to a member has a metered link, as all its ways then do. */
    public boolean isMetered(NodeId to) {
      Step last = stepTo(to);
      return last != null && last.costNanos() >= METERED_NANOS;
    }

    /** Returns the way to a member; null if there is none. */
    public @Nullable Way wayTo(NodeId to) {
      Step last = stepTo(to);
      if (last == null) {
        return null;
      }
      List<NodeId> relays = new ArrayList<>();
      for (Step step = last.before(); step != null && step.before() != null; step = step.before()) {
        relays.add(0, ids.get(step.node()));
      }
      return new Way(relays, to);
    }

    /** Returns the round trip of the way to a member; -1 if there is none. */
    public long delayNanos(NodeId to) {
      Step last = stepTo(to);
      return last == null ? -1 : last.delayNanos();
    }
  }
}
