// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.origins;

import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyVerifier;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.PolicyExcerpt;
import java.util.function.Predicate;

/** Brings the policy of a node that was restored from a backup up to a peer's, for a recovery. */
public final class RecoveryCatchUp {
  private RecoveryCatchUp() {}

  /**
   * Returns the newer of two policies, verified. The own one fills the gaps of a leaf's excerpt,
   * but not with join tokens, which may have been used or deleted since.
   */
  public static PolicyImage merge(PolicyImage own, PolicyImage peers, PolicyVerifier verifier)
      throws PolicyException {
    PolicySnapshot offered = peers.snapshot();
    if (offered.version() <= own.snapshot().version()) {
      return own;
    }
    if (!own.snapshot().isProtected()) {
      throw OriginSignatures.denied(
          "this node's policy is not protected, so it can verify no other");
    }
    Predicate<ResourceKey> kept =
        key -> !offered.isExcerpt() || !key.kind().equals(EnrollmentKind.TOKEN.text());
    PolicyImage held = own.select(kept);
    PolicyImage gaps = held.select(key -> isLeftOut(key, peers));
    PolicyImage merged =
        peers.select(kept.and(key -> !PolicySnapshot.isMark(key))).withMissing(gaps);
    // The tombstones of what the excerpt leaves out are not carried over.
    verifier.checkReceived(
        held.select(key -> !isLeftOut(key, peers) || merged.origins().containsKey(key)), merged);
    return merged;
  }

  private static boolean isLeftOut(ResourceKey key, PolicyImage peers) {
    PolicySnapshot offered = peers.snapshot();
    return (key.kind().equals(EnrollmentKind.NODE.text())
            ? offered.lacksFarNodes()
            : offered.isExcerpt() && PolicyExcerpt.mayLack(key.kind()))
        && !peers.origins().containsKey(key)
        && !offered.resources().containsKey(EnrollmentKind.REVOKED.key(key.name()));
  }
}
