// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.Residency;
import io.rhizome.gossip.swim.paths.LinkGraph;
import io.rhizome.gossip.swim.paths.LinkList;
import io.rhizome.gossip.swim.paths.RelayPath;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.mesh.paths.PathReport;
import io.rhizome.node.mesh.paths.PeerPaths;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the peers without a permitted path, and the node at which each path ends. A state machine
 * without clock or IO. Thread-safe.
 */
final class UnreachablePeers {
  private static final long LASTING_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final int MAX_PROBLEMS = 3;

  private final Rules rules;

  /** The members that have answered this node directly since its start. */
  private final Set<NodeId> linked = new HashSet<>();

  /** The last path to each other member. It shows the gap once the member is away. */
  private final Map<NodeId, RelayPath> lastPaths = new HashMap<>();

  private final Map<NodeId, Long> sinceNanos = new HashMap<>();
  private final SortedMap<NodeId, End> ends = new TreeMap<>();

  /** The routes for all tenants, and the rights of nodes. */
  interface Rules {
    /** Returns the rule that keeps a model's requests from a node, or null. */
    @Nullable String checkTransit(String model, Member node);
  }

  /** The end of a path. {@code next} is the first node that it does not reach. */
  private record End(NodeId next, String reason, String remedy) {}

  UnreachablePeers(Rules rules) {
    this.rules = rules;
  }

  /** Returns the members without a path, each with the reason. */
  synchronized Map<NodeId, String> review(long nowNanos, MembershipView view, LinkGraph graph) {
    linked.retainAll(view.members().keySet());
    lastPaths.keySet().retainAll(view.members().keySet());
    ends.clear();
    LinkGraph.Tree near = graph.treeFrom(view.self(), RelayPath.MAX_LINKS);
    LinkGraph.Tree whole = graph.treeFrom(view.self(), Integer.MAX_VALUE);
    Map<NodeId, String> reasons = new HashMap<>();
    for (Member member : view.members().values()) {
      NodeId id = member.id();
      if (PeerPaths.hasAnswered(member)) {
        linked.add(id);
        lastPaths.remove(id);
        continue;
      }
      if (member.reachability() instanceof Reachability.Direct) {
        // Calls go straight to a member that is not probed yet, whatever the lists say.
        continue;
      }
      RelayPath relayPath = (near.delayNanos(id) < 0 ? whole : near).relayPathTo(id);
      End end =
          relayPath == null ? findGap(view, member) : findObstacle(view, graph, member, relayPath);
      if (relayPath != null && !relayPath.isDirect() && !linked.contains(id)) {
        lastPaths.put(id, relayPath);
      }
      if (end != null) {
        ends.put(id, end);
        sinceNanos.putIfAbsent(id, nowNanos);
        reasons.put(id, end.reason());
      }
    }
    sinceNanos.keySet().retainAll(ends.keySet());
    return reasons;
  }

  private @Nullable End findGap(MembershipView view, Member member) {
    if (isReached(member) || member.status() == Member.Status.LEFT) {
      return null;
    }
    RelayPath last = lastPaths.get(member.id());
    if (last == null) {
      boolean unlisted =
          member.status().usable()
              && !linked.contains(member.id())
              && !listsLinks(member)
              && view.member(view.self()).filter(UnreachablePeers::listsLinks).isPresent();
      return unlisted
          ? new End(
              member.id(),
              "it lists no links, and no neighbour of this node reaches it",
              "check its links")
          : null;
    }
    NodeId gap =
        last.relays().stream()
            .filter(relay -> view.member(relay).filter(UnreachablePeers::isReached).isEmpty())
            .findFirst()
            .orElse(member.id());
    return endBefore(
        view,
        last,
        gap,
        "does not answer it",
        "start node " + PeerPaths.nameOf(view, gap) + ", or repair the link that leads to it");
  }

  private @Nullable End findObstacle(
      MembershipView view, LinkGraph graph, Member member, RelayPath relayPath) {
    if (relayPath.relays().size() >= RelayPath.MAX_LINKS) {
      return endBefore(
          view,
          relayPath,
          relayPath.nodes().get(RelayPath.MAX_LINKS),
          "is more than " + RelayPath.MAX_LINKS + " links away",
          "add a link that shortens the path");
    }
    // A member is of use if a request for one of its models can reach it.
    End end = null;
    for (Residency held : member.state().models()) {
      Predicate<NodeId> mayPass = node -> denialReason(view, held.model(), node).isEmpty();
      if (mayPass.test(view.self())) {
        NodeId forbidden =
            relayPath.relays().stream().filter(mayPass.negate()).findFirst().orElse(null);
        if (forbidden == null || graph.best(view.self(), member.id(), mayPass) != null) {
          return null;
        }
        end =
            endBefore(
                view,
                relayPath,
                forbidden,
                "may not pass model '%s': %s"
                    .formatted(
                        held.model(), denialReason(view, held.model(), forbidden).orElse("")),
                "add a link around node "
                    + PeerPaths.nameOf(view, forbidden)
                    + ", or change the Route or that node's rights");
      }
    }
    return end;
  }

  private Optional<String> denialReason(MembershipView view, String model, NodeId node) {
    return view.member(node).map(member -> rules.checkTransit(model, member));
  }

  private static End endBefore(
      MembershipView view, RelayPath relayPath, NodeId next, String fault, String remedy) {
    int index = relayPath.nodes().indexOf(next);
    NodeId last = index == 0 ? view.self() : relayPath.nodes().get(index - 1);
    return new End(
        next,
        "the path ends at node %s, because node %s %s"
            .formatted(PeerPaths.nameOf(view, last), PeerPaths.nameOf(view, next), fault),
        remedy);
  }

  private static boolean isReached(Member member) {
    return member.status().usable() && !(member.reachability() instanceof Reachability.None);
  }

  private static boolean listsLinks(Member member) {
    return member.state().labels().containsKey(LinkList.LABEL);
  }

  /** True for a detour around a link that has never existed, as between the ends of a line. */
  synchronized boolean isUsualPath(PathReport report) {
    return report.state() == PathReport.State.DETOUR && lastPaths.containsKey(report.path().peer());
  }

  /** Returns one problem for each node before which paths to enrolled members end. */
  synchronized List<Problem> problems(
      long nowNanos, MembershipView view, Predicate<NodeId> isEnrolled) {
    SortedMap<NodeId, List<NodeId>> behind = new TreeMap<>();
    ends.forEach((id, end) -> {
      if ((nowNanos - sinceNanos.getOrDefault(id, nowNanos) >= LASTING_NANOS
              || isBehindLostRelay(view, id))
          && isEnrolled.test(id)) {
        behind.computeIfAbsent(end.next(), first -> new ArrayList<>()).add(id);
      }
    });
    return behind.values().stream()
        .limit(MAX_PROBLEMS)
        .map(members -> describe(view, members))
        .toList();
  }

  /** True if a member is away together with the relay before which its path ends. */
  private boolean isBehindLostRelay(MembershipView view, NodeId id) {
    End end = ends.get(id);
    return end != null
        && !end.next().equals(id)
        && Stream.of(id, end.next())
            .noneMatch(
                node -> view.member(node).filter(member -> member.status().usable()).isPresent());
  }

  /** See {@link SitesFeature#lostRelays}. */
  synchronized Map<String, String> lostRelays(MembershipView view) {
    Map<String, String> relays = new HashMap<>();
    ends.forEach((id, end) -> {
      if (isBehindLostRelay(view, id)) {
        relays.put(PeerPaths.nameOf(view, id), PeerPaths.nameOf(view, end.next()));
      }
    });
    return relays;
  }

  private Problem describe(MembershipView view, List<NodeId> members) {
    End end = Objects.requireNonNull(ends.get(members.get(0)));
    String others = members.size() == 1 ? "" : " and " + (members.size() - 1) + " more";
    return ProblemKind.WAY_ENDS
        .of(
            PeerPaths.nameOf(view, end.next()),
            view.member(end.next()).map(PeerPaths::siteOf).orElse(""),
            "node %s has no path to node %s%s: %s"
                .formatted(
                    PeerPaths.nameOf(view, view.self()),
                    PeerPaths.nameOf(view, members.get(0)),
                    others,
                    end.reason()),
            end.remedy())
        .withSeverity(
            members.stream().anyMatch(id -> isBehindLostRelay(view, id))
                ? Severity.CRITICAL
                : Severity.WARNING);
  }
}
