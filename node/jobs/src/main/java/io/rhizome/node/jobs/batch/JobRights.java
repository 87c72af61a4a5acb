// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.enrollment.Enrollments;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Applies the rights of nodes to jobs. The nodes of a site share one job store, in which each can
 * read and write. A site therefore takes and runs a job only if all its enrolled nodes may serve
 * it. Thread-safe; does not block.
 *
 * @param modelOf gives the model that a name or an alias stands for
 */
record JobRights(Supplier<Enrollments> enrollments, UnaryOperator<String> modelOf) {
  /** Returns why a node may neither send nor get the items and results of a job. */
  Optional<String> checkNode(NodeId node, JobSpec spec) {
    return Optional.ofNullable(enrollments.get().limited(node))
        .flatMap(limited -> denialReason(limited, spec));
  }

  /** Returns why a site may not store a job. The empty name is no site, and has no nodes. */
  Optional<String> checkSite(String site, JobSpec spec) {
    return enrollments.get().limited().stream()
        .filter(node -> site.equals(node.labels().get("site")))
        .flatMap(node -> denialReason(node, spec).stream())
        .findFirst()
        .map(denialReason -> "all nodes of site " + site + " store its jobs, also " + denialReason);
  }

  /** Returns why this node, at its site, may neither store nor run a job. */
  Optional<String> checkThisNode(NodeId self, String site, JobSpec spec) {
    return checkNode(self, spec)
        .or(() -> checkSite(site, spec))
        .map(denialReason -> denialReason + "; use another site, or see `rhizome node rights`");
  }

  private Optional<String> denialReason(Roster.Entry node, JobSpec spec) {
    return Optional.ofNullable(
            node.rights().denialReason(spec.tenant(), modelOf.apply(spec.model())))
        .map(denialReason -> "node " + node.name() + ": " + denialReason);
  }
}
