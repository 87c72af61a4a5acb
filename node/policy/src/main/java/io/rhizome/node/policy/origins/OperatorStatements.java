// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.origins;

import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.OperatorTrust;
import java.util.Comparator;
import java.util.List;

/**
 * The signed enrollments and revocations of a policy's operators. They travel with a recovery, so
 * that a node which was away can judge a signer that it has never seen.
 */
public final class OperatorStatements {
  private OperatorStatements() {}

  /** Selects the statements of a policy. They may have a mesh key, so only members may get them. */
  public static PolicyImage of(PolicyImage policy) {
    return policy.select(key -> key.kind().equals(EnrollmentKind.OPERATOR.text()));
  }

  /**
   * Returns whether a recovery's signature counts at some point on the way from what a node knows
   * through the statements of an unverified policy. The node's own revocations hold throughout.
   */
  public static boolean prove(
      EpochStatement epoch, OperatorTrust known, PolicyImage offered, OriginSignatures signatures) {
    List<Origin> statements =
        of(offered).origins().values().stream()
            .sorted(Comparator.comparingLong(origin -> origin.proposal().basis()))
            .toList();
    OperatorTrust trust = known;
    try {
      for (Origin statement : statements) {
        signatures.require(statement);
        if (trust.withEnrollments(statement).accepts(epoch)) {
          return true;
        }
        trust = trust.after(statement);
      }
      return trust.accepts(epoch);
    } catch (PolicyException | IllegalArgumentException forged) {
      return false;
    }
  }
}
