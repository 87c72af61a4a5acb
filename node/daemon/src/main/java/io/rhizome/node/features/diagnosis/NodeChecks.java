// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.diagnosis;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.policy.PolicyStatus;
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

  private NodeChecks() {}

  /** Checks the disk of the node's directory. A total of 0 stands for an unknown size. */
  static Optional<Problem> disk(long freeBytes, long totalBytes) {
    if (totalBytes == 0
        || (freeBytes >= CRITICAL_BYTES
            && (freeBytes >= LOW_BYTES || freeBytes >= totalBytes / 10))) {
      return Optional.empty();
    }
    return Optional.of(
        ProblemKind.DISK_FULL
            .ofThisNode(
                "the node's disk has %d of %d MiB free"
                    .formatted(freeBytes >> 20, totalBytes >> 20),
                "delete unused models and finished jobs, or enlarge the disk")
            .withSeverity(freeBytes < CRITICAL_BYTES ? Severity.CRITICAL : Severity.WARNING));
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
            "bring a majority of the voters into reach; `rhizome policy status` names them"));
  }
}
