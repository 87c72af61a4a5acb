// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.identity.origins;

import static io.rhizome.node.core.identity.origins.OriginSignatures.denied;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.JoinResponse;
import io.rhizome.mesh.v1.JoinToken;
import io.rhizome.node.core.identity.enrollment.EnrollmentFile;
import io.rhizome.node.core.identity.enrollment.Enrollments;
import io.rhizome.node.core.identity.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.core.identity.enrollment.ProtectionBody;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyStore;
import java.util.Optional;

/**
 * Passes the mesh's members to a node that cannot follow the voters yet, because it is joining or
 * knows none of the present ones. In a protected mesh they come with their origins. Thread-safe.
 */
public record AdmissionExchange(
    PolicyEnrolledMembers enrolled, PolicyStore store, MeshVerifier verifier) {

  /** Encodes this node's members for a peer. */
  public byte[] encode(boolean takesOrigins) {
    Enrollments known = enrolled.current();
    return known.isProtected() && takesOrigins
        ? encode(store.image(), true)
        : EnrollmentFile.encode(known);
  }

  /** Encodes the members of a policy for a peer. */
  public static byte[] encode(PolicyImage policy, boolean takesOrigins) {
    PolicyImage admissions = MeshVerifier.admissionsOf(policy);
    return PolicyCodec.encode(takesOrigins ? admissions : admissions.withoutOrigins());
  }

  /** Adopts the members that a voter has sent, if they are newer and pass verification. */
  public void adopt(NodeId voter, byte[] encoded) {
    PolicyImage offered = PolicyCodec.image(encoded);
    if (offered.snapshot().version() <= enrolled.current().policy().version()) {
      return;
    }
    try {
      verifier.checkAdmissions(store.image(), offered);
      enrolled.adopt(offered.snapshot());
    } catch (PolicyException e) {
      verifier.report(Optional.of(voter), String.valueOf(e.getMessage()));
    }
  }

  /** Checks a seed's members against the protection that the token names, if it names one. */
  public static void checkAtJoin(JoinToken token, JoinResponse response) throws PolicyException {
    if (token.getProtection().isEmpty()) {
      return;
    }
    try {
      PolicyImage offered = PolicyCodec.image(response.getAdmissions().toByteArray());
      Bytes named = Bytes.of(token.getProtection().toByteArray());
      if (ProtectionBody.in(offered.snapshot())
          .filter(root -> root.fingerprint().equals(named))
          .isEmpty()) {
        throw denied("they lead back to other operators than the token's");
      }
      long epoch =
          response.getEpoch().isEmpty()
              ? 0
              : PolicyCodec.epoch(response.getEpoch().toByteArray()).number();
      new MeshVerifier(token.getMesh(), () -> Enrollments.NONE, () -> epoch, (sender, why) -> {})
          .checkAdmissions(PolicyImage.EMPTY, offered);
    } catch (IllegalArgumentException e) {
      throw denied("they are malformed: " + e.getMessage());
    }
  }
}
