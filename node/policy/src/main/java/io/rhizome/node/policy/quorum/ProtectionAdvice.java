// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.policy.PolicyStatus;
import io.rhizome.node.policy.PolicyStore;
import java.util.Optional;

/** Names the command that protects an older mesh. */
public final class ProtectionAdvice {

  private ProtectionAdvice() {}

  /** Only the leader gives the advice, so that the mesh has it once. */
  public static Optional<Problem> of(PolicyStore policy) {
    boolean due =
        policy.snapshot().version() > 0
            && !policy.snapshot().isProtected()
            && policy.status().role() == PolicyStatus.Role.LEADER;
    return due
        ? Optional.of(
            ProblemKind.POLICY_UNPROTECTED.of(
                "policy",
                "",
                "the mesh is not protected, so a stolen voter could take it over; joins, new keys and certificates, and changes of documents are refused",
                "review and sign policy: `rhizome policy protect`"))
        : Optional.empty();
  }
}
