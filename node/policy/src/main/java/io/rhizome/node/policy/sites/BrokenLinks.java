// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.mesh.paths.PathReport;
import io.rhizome.node.mesh.paths.PeerPaths;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Describes the lasting faults of paths as problems. A NAT at either end is no fault. */
final class BrokenLinks {
  private static final long LASTING_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** A fault between two large sites breaks many links, which must not hide other problems. */
  private static final int MAX_PROBLEMS = 3;

  private static final String OPEN_PORTS =
      "let TCP and UDP pass between their mesh ports in both directions;"
          + " check the routes and firewalls between them";

  private BrokenLinks() {}

  /** Returns the problems, those of peers that take no calls first. */
  static List<Problem> problems(MembershipView view, List<PathReport> troubles) {
    return troubles.stream()
        .sorted(Comparator.comparing(PathReport::state).reversed())
        .flatMap(report ->
            view
                .member(report.path().peer())
                .flatMap(peer -> describe(view, peer, report))
                .stream())
        .limit(MAX_PROBLEMS)
        .toList();
  }

  /** Both ends give a problem the same subject, so it is listed once. */
  private static Optional<Problem> describe(MembershipView view, Member peer, PathReport report) {
    // A peer that does not gossip is absent, which is another problem.
    if (peer.status() != Member.Status.ALIVE && report.state() != PathReport.State.DETOUR) {
      return Optional.empty();
    }
    String here = PeerPaths.nameOf(view, view.self());
    String there = PeerPaths.nameOf(view, peer.id());
    String subject = here.compareTo(there) < 0 ? here + "/" + there : there + "/" + here;
    List<NodeId> relays = report.path().relays(view.self());
    boolean lasts = report.lastedNanos() >= LASTING_NANOS;
    boolean gossips = !(peer.reachability() instanceof Reachability.None);
    if (report.state() == PathReport.State.STALLED
        && (PeerPaths.hasAnswered(peer) || (gossips && peer.relaying().dialsOutOnly()))) {
      return Optional.of(
          ProblemKind.LINK_STALLED.of(
              subject,
              "",
              "node %s answers the gossip of node %s, but calls to it stall; their link probably drops packets above its MTU"
                  .formatted(there, here),
              "lower the MTU of their interfaces or of the tunnel between them, to 1280 at the least, or let the routers clamp TCP's MSS and pass ICMP"));
    }
    if (report.state() == PathReport.State.BLOCKED && lasts && gossips) {
      return Optional.of(
          ProblemKind.LINK_BLOCKED.of(
              subject,
              "",
              "node %s gossips, but takes no calls from node %s; %s"
                  .formatted(there, here, report.describeReason(view)),
              relays.isEmpty()
                  ? OPEN_PORTS
                  : OPEN_PORTS + ", or those on the path via " + PeerPaths.namesOf(view, relays)));
    }
    boolean hidden =
        view.member(view.self()).filter(self -> !self.relaying().dialsOutOnly()).isEmpty();
    if (report.state() == PathReport.State.DETOUR && lasts && !hidden) {

      return Optional.of(
          ProblemKind.LINK_BROKEN.of(
              subject,
              "",
              "node %s cannot connect to node %s at %s, so its calls %s"
                  .formatted(
                      here,
                      there,
                      peer.state().mesh(),
                      relays.isEmpty()
                          ? "use connections that the other opens"
                          : (relays.size() == 1 ? "pass through node " : "pass through nodes ")
                              + PeerPaths.namesOf(view, relays)),
              OPEN_PORTS));
    }
    return Optional.empty();
  }
}
