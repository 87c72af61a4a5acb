// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.diagnosis;

import io.rhizome.gossip.Member;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.mesh.paths.PeerPaths;
import java.util.List;

/** Reports the running members whose release is too old to work beside this one. */
final class OutdatedNodes {
  /** A whole fleet may be outdated, and the remedy is the same for all its nodes. */
  private static final int MAX_REPORTED = 10;

  private OutdatedNodes() {}

  static List<Problem> problems(List<Member> outdated) {
    return outdated.stream().limit(MAX_REPORTED).map(OutdatedNodes::problem).toList();
  }

  private static Problem problem(Member member) {
    String name = member.state().labels().getOrDefault("name", member.id().shortName());
    if (!member.isOutdated()) {
      return ProblemKind.NODE_OUTDATED.of(
          name,
          PeerPaths.siteOf(member),
          "node %s runs release 0.6 although the upgrade is finished, so it may misread what other nodes write"
              .formatted(name),
          "run `rhizome upgrade PACKAGE` with the package of this release, or install that on its machine and restart it");
    }
    return ProblemKind.NODE_OUTDATED.of(
        name,
        PeerPaths.siteOf(member),
        "node %s runs a release that is too old to work beside this one, so it counts as absent"
            .formatted(name),
        "stop it, install this release on its machine, and start it again");
  }
}
