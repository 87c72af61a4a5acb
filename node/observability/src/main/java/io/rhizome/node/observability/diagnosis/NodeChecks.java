// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.diagnosis;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.policy.PolicyStatus;
import io.rhizome.store.state.LostFile;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/** The thresholds for this node's disk and for the age of its policy. */
final class NodeChecks {
  /** A tenth of a large disk is still plenty, so a warning also needs less than this. */
  private static final long LOW_BYTES = 5L << 30;

  /** Below this, policy, jobs and queues soon cannot be written. */
  private static final long CRITICAL_BYTES = 100L << 20;

  /** Far longer than an election or the replacement of a voter takes. */
  private static final Duration POLICY_OVERDUE = Duration.ofMinutes(2);

  /** Longer than an election, and than the first connection through a proxy takes. */
  private static final Duration PROXY_PATIENCE = Duration.ofSeconds(20);

  private NodeChecks() {}

  /**
   * Checks the disk of the node's directory.
   *
   * @param totalBytes 0 for an unknown size
   * @param failure the error that keeps the node's state from the disk, if there is one
   */
  static Optional<Problem> disk(long freeBytes, long totalBytes, Optional<IOException> failure) {
    boolean full = totalBytes > 0 && freeBytes < CRITICAL_BYTES;
    // Nothing can be deleted from a read-only disk, however full it is.
    if (failure.isPresent()
        && (!full || String.valueOf(failure.get().getMessage()).contains("Read-only"))) {
      return Optional.of(
          ProblemKind.DISK_FULL
              .ofThisNode(
                  "the node cannot write to its disk, so it refuses changes: "
                      + failure.get().getMessage(),
                  "make the disk writable, for example by checking it and mounting it again; the node then catches up by itself")
              .withSeverity(Severity.CRITICAL));
    }
    if (!full && (totalBytes == 0 || freeBytes >= LOW_BYTES || freeBytes >= totalBytes / 10)) {
      return Optional.empty();
    }
    return Optional.of(
        ProblemKind.DISK_FULL
            .ofThisNode(
                "the node's disk has %d of %d MiB free"
                    .formatted(freeBytes >> 20, totalBytes >> 20),
                "delete other files on it, or run `rhizome model gc --old-versions --on %1$s`; `rhizome model unload MODEL --on %1$s` and `rhizome model rm MODEL --on %1$s` free a model's room"
                    .formatted(Problem.THIS_NODE))
            .withSeverity(full ? Severity.CRITICAL : Severity.WARNING));
  }

  /** Describes a state file that only an operator can bring back. */
  static Problem lostFile(LostFile lost, String node, String site) {
    return ProblemKind.STATE_LOST.of(
        node + " " + lost.file().getFileName(),
        site,
        "node %s cannot read its file %s, and goes on without it".formatted(node, lost.file()),
        "%s; if nothing is missing, delete %s"
            .formatted(lost.remedy().replace(Problem.THIS_NODE, node), lost.remains()));
  }

  /** Checks the age of policy. A node that has never had a confirmation counts from its start. */
  static Optional<Problem> policy(PolicyStatus status, long uptimeNanos) {
    if (Math.min(status.overdueNanos(), uptimeNanos) < POLICY_OVERDUE.toNanos()) {
      return Optional.empty();
    }
    long minutes = Duration.ofNanos(Math.min(status.ageNanos(), uptimeNanos)).toMinutes();
    return Optional.of(
        ProblemKind.POLICY_OLD.ofThisNode(
            "policy version %d has not been confirmed as current for %d minutes"
                .formatted(status.version(), minutes),
            "bring a majority of the voters into reach; `rhizome policy status` names them, or the `policy recover` command if they are lost or were restored"));
  }

  /**
   * Judges a failure of the proxy. It matters only to a node that lacks its voters: a proxy that is
   * meant for the web alone refuses each attempt to reach an absent peer.
   *
   * @param failure the fault and its remedy, with a semicolon between them
   */
  static Optional<Problem> proxy(String failure, PolicyStatus status, long uptimeNanos) {
    if (Math.min(status.overdueNanos(), uptimeNanos) < PROXY_PATIENCE.toNanos()) {
      return Optional.empty();
    }
    String[] parts = failure.split("; ", 2);
    return Optional.of(
        ProblemKind.PROXY_FAILING.ofThisNode(
            "the node reaches no voter directly, and " + parts[0], parts[parts.length - 1]));
  }
}
