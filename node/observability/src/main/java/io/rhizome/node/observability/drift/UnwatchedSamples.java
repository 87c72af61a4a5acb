// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.drift;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.observability.reports.ReportingNode;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reports that this node's samples do not reach the owner that announces drift. Thread-safe. */
final class UnwatchedSamples {
  /** The problem outlasts short pauses of the requests. */
  private static final long LASTING_NANOS = TimeUnit.MINUTES.toNanos(15);

  private volatile @Nullable Long sampledNanos;

  void onSamples(long nowNanos) {
    sampledNanos = nowNanos;
  }

  /** Returns the problem if there were samples lately, and the site's first owner may see none. */
  Optional<Problem> problem(
      long nowNanos, Supplier<List<ReportingNode>> owners, Predicate<NodeId> maySee) {
    Long sampled = sampledNanos;
    if (sampled == null || nowNanos - sampled > LASTING_NANOS) {
      return Optional.empty();
    }
    return owners.get().stream()
        .findFirst()
        .filter(owner -> !maySee.test(owner.id()))
        .map(owner ->
            ProblemKind.DRIFT_UNWATCHED.ofThisNode(
                "drift is not watched in this node's requests, because node %s, which owns the site's reports, may not see their samples"
                    .formatted(owner.name()),
                "give node %s this node's rights (`rhizome node rights`), zone and security level, or set `telemetry.drift: false` on this node"
                    .formatted(owner.name())));
  }
}
