// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.diagnosis;

import io.rhizome.gossip.MembershipView;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.core.mesh.paths.PeerPaths;
import java.util.List;

/** Reports the running members whose release is too old to work beside this one. */
final class OutdatedNodes {
  /** A whole fleet may be outdated, and the remedy is the same for all its nodes. */
  private static final int MAX_REPORTED = 10;

  private OutdatedNodes() {}

  static List<Problem> problems(MembershipView view) {
    return view.members().values().stream()
        .filter(member -> member.status().usable() && !member.release().isSupported())
        .limit(MAX_REPORTED)
        .map(member -> problem(PeerPaths.nameOf(view, member.id()), PeerPaths.siteOf(member)))
        .toList();
  }

  private static Problem problem(String name, String site) {
    return ProblemKind.NODE_OUTDATED.of(
        name,
        site,
        "node " + name + " runs release 0.4 or older, which cannot work beside this release",
        "stop it and upgrade it; upgrade a mesh of such nodes through release 0.5, or with all nodes stopped");
  }
}
