// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.sites;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.core.mesh.Detour;
import io.rhizome.node.core.mesh.PeerPaths;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Describes the links that stay broken as problems. A NAT at either end is no fault. */
final class BrokenLinks {
  private static final long LASTING_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** A fault between two large sites breaks many links, which must not hide other problems. */
  private static final int MAX_PROBLEMS = 3;

  private BrokenLinks() {}

  static List<Problem> problems(MembershipView view, List<Detour> detours) {
    Member self = view.members().get(view.self());
    if (self == null || self.relaying().dialsOutOnly()) {
      return List.of();
    }
    return detours.stream()
        .filter(detour -> detour.lastedNanos() >= LASTING_NANOS)
        .sorted(Comparator.comparing(Detour::peer))
        .flatMap(
            detour ->
                view
                    .member(detour.peer())
                    .filter(peer -> !peer.relaying().dialsOutOnly())
                    .map(peer -> describe(view, peer, detour))
                    .stream())
        .limit(MAX_PROBLEMS)
        .toList();
  }

  /** Both ends give the problem the same subject, so it is listed once. */
  private static Problem describe(MembershipView view, Member peer, Detour detour) {
    String here = PeerPaths.nameOf(view, view.self());
    String there = PeerPaths.nameOf(view, peer.id());
    return ProblemKind.LINK_BROKEN.of(
        here.compareTo(there) < 0 ? here + "/" + there : there + "/" + here,
        "",
        "node %s cannot connect to node %s at %s, so its calls pass through node %s"
            .formatted(here, there, peer.state().mesh(), PeerPaths.nameOf(view, detour.relay())),
        "let TCP and UDP pass between their mesh ports in both directions;"
            + " check the routes and firewalls between them");
  }
}
