// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.origins;

import static io.rhizome.node.policy.origins.OriginSignatures.denied;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.JoinResponse;
import io.rhizome.mesh.v1.JoinToken;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.enrollment.EnrollmentFile;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.ExcerptIndex;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.enrollment.ProtectionBody;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Passes the mesh's members to a node that cannot follow the voters yet, because it is joining or
 * knows none of the present ones. In a protected mesh they come with their origins. Thread-safe.
 *
 * @param excerpts gives the index if a node needs no enrollments of far nodes
 */
public record EnrollmentExchange(
    NodeId self,
    PolicyEnrolledMembers enrolled,
    PolicyStore store,
    MeshVerifier verifier,
    Function<NodeId, Optional<ExcerptIndex>> excerpts) {

  /**
   * Encodes this node's members for a peer; empty if it lacks far nodes, which the peer may need.
   */
  public byte[] encode(NodeId peer) {
    Enrollments known = enrolled.current();
    if (known.policy().lacksFarNodes() || store.snapshot().lacksFarNodes()) {
      return new byte[0];
    }
    return known.isProtected() ? encode(formFor(peer)) : EnrollmentFile.encode(known);
  }

  /** Encodes the members for a node that has just joined. A leaf may have to fetch them. */
  public CompletionStage<byte[]> encodeForJoiner(NodeId joiner) {
    return !store.snapshot().lacksFarNodes() || isAtSameSite(joiner)
        ? CompletableFuture.completedFuture(encode(formFor(joiner)))
        : store.whole().thenApply(EnrollmentExchange::encode);
  }

  private boolean isAtSameSite(NodeId joiner) {
    Enrollments held = Enrollments.of(store.snapshot());
    return held.isNode(joiner)
        && Objects.equals(held.labels(joiner).get("site"), held.labels(self).get("site"));
  }

  private PolicyImage formFor(NodeId peer) {
    return excerpts.apply(peer).map(index -> index.excerptFor(peer)).orElseGet(store::image);
  }

  /** Encodes the members of a policy for a peer. */
  public static byte[] encode(PolicyImage policy) {
    return PolicyCodec.encode(MeshVerifier.enrollmentsOf(policy));
  }

  /** Adopts the members that a voter has sent, if they are newer and pass verification. */
  public void adopt(NodeId voter, byte[] encoded) {
    PolicyImage offered = PolicyCodec.image(encoded);
    if (offered.snapshot().version() <= enrolled.current().policy().version()) {
      return;
    }
    PolicyImage held = store.image();
    PolicyImage merged =
        offered.snapshot().lacksFarNodes() ? withHeldNodes(offered, held) : offered;
    try {
      verifier.checkEnrollments(held, merged);
      enrolled.adopt(merged.snapshot());
    } catch (PolicyException e) {
      verifier.report(Optional.of(voter), String.valueOf(e.getMessage()));
    }
  }

  /** The offer has no {@code Site} documents that would explain why it leaves a node out. */
  private static PolicyImage withHeldNodes(PolicyImage offered, PolicyImage held) {
    return offered.withMissing(
        held.select(key ->
            key.kind().equals(EnrollmentKind.NODE.text())
                && !offered
                    .snapshot()
                    .resources()
                    .containsKey(EnrollmentKind.REVOKED.key(key.name()))));
  }

  /** Checks a seed's members against the protection that the token names, if it names one. */
  public static void checkAtJoin(JoinToken token, JoinResponse response) throws PolicyException {
    if (token.getProtection().isEmpty()) {
      return;
    }
    try {
      PolicyImage offered = PolicyCodec.image(response.getEnrollments().toByteArray());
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
          .checkEnrollments(PolicyImage.EMPTY, offered);
    } catch (IllegalArgumentException e) {
      throw denied("they are malformed: " + e.getMessage());
    }
  }

  /** Encodes this node's {@link OperatorStatements} for a member that lacks its epoch. */
  public byte[] encodeOperators() {
    return PolicyCodec.encode(OperatorStatements.of(store.image()));
  }

  /** Returns whether a peer's {@link #encodeOperators} proves the signer of an epoch. */
  public boolean proves(byte[] operators, EpochStatement epoch) {
    return operators.length > 0 && verifier.proves(PolicyCodec.image(operators), epoch);
  }
}
