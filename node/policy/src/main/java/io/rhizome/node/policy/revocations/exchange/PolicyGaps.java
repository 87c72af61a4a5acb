// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.revocations.exchange;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyStatus;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.RevokedBody;
import io.rhizome.node.policy.origins.RevokedCredentials;
import io.rhizome.node.policy.revocations.RevocationSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds what committed policy lacks after a revocation: the revocation itself, or a new mesh key.
 * Either is a problem if it lasts while the voters are in reach. Thread-safe.
 */
final class PolicyGaps {
  /** Longer than a revocation takes to reach the leader, and a command to replace the mesh key. */
  private static final long PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final long OVERDUE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private int missing;
  private boolean byRevokedSigner;
  private boolean byMissingOperator;
  private String keyHolder = "";
  private boolean leads;
  private long missingSinceNanos;
  private long exposedSinceNanos;

  /** Looks at new policy or new revocations. */
  synchronized void onChange(long nowNanos, RevocationSet set, PolicyImage policy) {
    if (missing == 0) {
      missingSinceNanos = nowNanos;
    }
    if (keyHolder.isEmpty()) {
      exposedSinceNanos = nowNanos;
    }
    List<Origin> origins = set.missingFrom(policy.snapshot());
    missing = origins.size();
    byRevokedSigner =
        origins.stream()
            .flatMap(origin -> RevocationSet.signersOf(origin.proposal()).stream())
            .anyMatch(set.credentials()::contains);
    byMissingOperator =
        missing > 0
            && !policy
                .snapshot()
                .resources()
                .keySet()
                .containsAll(
                    set.replaceOperators(policy)
                        .snapshot()
                        .list(EnrollmentKind.OPERATOR.text())
                        .keySet());
    keyHolder = revokedKeyHolder(policy).orElse("");
  }

  /** Names a member that an operator has revoked since the mesh key was last replaced. */
  private static Optional<String> revokedKeyHolder(PolicyImage policy) {
    Resource key = policy.snapshot().resources().get(EnrollmentKind.MESH_KEY.only());
    return policy.snapshot().list(EnrollmentKind.REVOKED.text()).values().stream()
        .filter(revoked -> key != null && revoked.version() > key.version())
        .filter(revoked -> removesMember(policy.origins().get(revoked.key()), revoked.key().name()))
        .map(revoked -> RevokedBody.parse(revoked.key(), revoked.body()).name())
        .findFirst();
  }

  private static boolean removesMember(@Nullable Origin origin, String id) {
    return origin != null
        && origin.proposal().proof().by() == Proof.By.OPERATOR
        && RevokedCredentials.onlyRevokes(origin.proposal())
        && (origin.change(EnrollmentKind.NODE.key(id)).isPresent()
            || origin.change(EnrollmentKind.OPERATOR.key(id)).isPresent());
  }

  /** Call it every few seconds while {@link #exist} holds. */
  synchronized void onStatus(long nowNanos, PolicyStatus status) {
    leads = status.role() == PolicyStatus.Role.LEADER;
    if (status.overdueNanos() >= OVERDUE_NANOS) {
      missingSinceNanos = nowNanos;
      exposedSinceNanos = nowNanos;
    }
  }

  synchronized boolean exist() {
    return missing > 0 || !keyHolder.isEmpty();
  }

  synchronized boolean lacksRevocations() {
    return missing > 0;
  }

  synchronized List<Problem> problems(long nowNanos, String self) {
    List<Problem> problems = new ArrayList<>();
    if (missing > 0 && nowNanos - missingSinceNanos >= PATIENCE_NANOS) {
      problems.add(
          ProblemKind.REVOCATION_UNCOMMITTED.of(
              "policy",
              "",
              "%s obeys %d revocation%s that the voters have not committed%s"
                  .formatted(
                      self,
                      missing,
                      missing == 1 ? "" : "s",
                      byRevokedSigner ? "; a signer has been revoked since" : ""),
              byMissingOperator
                  ? "policy lacks the key that has replaced an operator; if `rhizome operator ls` shows only keys that you know, run `rhizome policy recover --force --from NODE` with that key and a voter"
                  : "run `rhizome policy reconcile` with that node as --node; it lists them and asks before it signs. If a thief made them, revoke that node and let it join again"));
    }
    if (leads && !keyHolder.isEmpty() && nowNanos - exposedSinceNanos >= PATIENCE_NANOS) {
      problems.add(
          ProblemKind.MESH_KEY_EXPOSED.of(
              "policy",
              "",
              "%s is revoked, but still knows the mesh key".formatted(keyHolder),
              "run `rhizome mesh rotate-key`"));
    }
    return problems;
  }
}
