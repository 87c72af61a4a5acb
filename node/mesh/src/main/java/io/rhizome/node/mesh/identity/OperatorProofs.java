// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.identity;

import io.grpc.Status;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.ProofFormat;
import java.util.Arrays;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Verifies operator proofs. A proof is bound to one call on one node, expires quickly and is valid
 * once. Thread-safe and non-blocking.
 */
public final class OperatorProofs {
  /**
   * The methods for which this node's own key counts as an operator's, so that its owner can pause
   * it, choose its engines, and take it out of the mesh. They read what every member knows or this
   * node's disk holds, stop this node's work, or do what its settings could. The target of a
   * relayed change verifies a proof of its own.
   */
  private static final Set<String> OF_THE_OWNER =
      Set.of(
          "rhizome.v1.AdminService/Status",
          "rhizome.v1.AdminService/ListNodes",
          "rhizome.v1.AdminService/PreviewAction",
          "rhizome.v1.AdminService/PauseNode",
          "rhizome.v1.CommandRelayService/RelayCommand",
          "rhizome.v1.EngineService/AttachEngine",
          "rhizome.v1.EngineService/DetachEngine",
          "rhizome.v1.EngineService/ListEngines",
          "rhizome.v1.EngineService/PreferEngines",
          "rhizome.v1.EngineService/RenameEngineModel",
          "rhizome.v1.JobStoreService/GetStoredJobs",
          "rhizome.v1.PipelineService/HandOver",
          "rhizome.v1.PlacementService/DrainNode",
          "rhizome.v1.PlacementService/GetPlacement",
          "rhizome.v1.PolicyService/GetPolicy",
          "rhizome.v1.PolicyService/PolicyStatus",
          "rhizome.v1.ProblemService/ListProblems");

  private static final Status MISMATCH =
      Status.UNAUTHENTICATED.withDescription(
          "the operator's signature does not match this call on this node");

  private final NodeId self;
  private final EnrolledMembers enrolled;
  private final Nonces nonces;
  private volatile @Nullable DelegationScope delegations;

  private record DelegationScope(
      Supplier<String> mesh, LongSupplier wallMillis, Predicate<NodeId> revoked) {}

  public OperatorProofs(NodeId self, EnrolledMembers enrolled, LongSupplier nanoClock) {
    this.self = self;
    this.enrolled = enrolled;
    this.nonces = new Nonces(nanoClock);
  }

  /**
   * Also accepts each {@link Delegation} for this mesh, until it expires by this clock or its key
   * is revoked.
   */
  public void acceptDelegations(
      Supplier<String> mesh, LongSupplier wallMillis, Predicate<NodeId> revoked) {
    delegations = new DelegationScope(mesh, wallMillis, revoked);
  }

  /** The node that these proofs are for. */
  public NodeId self() {
    return self;
  }

  /** Issues a nonce that is valid for one proof within a minute. */
  public byte[] issueNonce() {
    return nonces.issue();
  }

  /** Checks the nonce and the operator, which do not depend on the message. */
  public Status precheck(String method, byte[] nonce, byte[] operator) {
    Status status = nonces.check(nonce);
    return status.isOk() ? checkOperator(method, operator) : status;
  }

  private Status checkOperator(String method, byte[] operator) {
    return isOperator(operator)
            || (OF_THE_OWNER.contains(method) && Arrays.equals(operator, self.bytes()))
        ? Status.OK
        : Status.PERMISSION_DENIED.withDescription(
            "this key does not belong to an operator of this mesh; pass an operator's with --operator-key");
  }

  /** True if an operator of this mesh has the key of that id. */
  public boolean isOperator(byte[] id) {
    return id.length == NodeId.BYTES && enrolled.isOperator(NodeId.of(id));
  }

  /**
   * Checks a proof: {@code OK}, or {@code UNAUTHENTICATED} or {@code PERMISSION_DENIED} with a
   * message for the caller. A proof that holds is used up.
   *
   * @param method full gRPC method name, {@code rhizome.v1.AdminService/LoadModel}
   * @param operator 32 bytes, the id of the operator's key
   * @param firstMessage the first request message, encoded
   */
  public Status verify(
      String method, byte[] nonce, byte[] operator, byte[] signature, byte[] firstMessage) {
    Status status = nonces.check(nonce);
    if (status.isOk()) {
      status =
          verifySignature(
              method, operator, ProofFormat.message(method, self, nonce, firstMessage), signature);
    }
    return status.isOk() ? nonces.consume(nonce) : status;
  }

  /**
   * Checks that an operator of this mesh, or its delegate, signed a {@link ProofFormat#message}.
   */
  Status verifySignature(String method, byte[] operator, byte[] message, byte[] signature) {
    Status status = checkOperator(method, operator);
    return status.isOk() ? checkSignature(operator, message, signature) : status;
  }

  /** Returns whether an operator of this mesh, or its delegate, signed a message. */
  public boolean isSignedByOperator(byte[] operator, byte[] message, byte[] signature) {
    return enrolled.isOperator(NodeId.of(operator))
        && checkSignature(operator, message, signature).isOk();
  }

  private Status checkSignature(byte[] operator, byte[] message, byte[] signature) {
    BiPredicate<byte[], byte[]> signedByOperator =
        (signed, der) -> enrolled.verify(NodeId.of(operator), signed, der);
    Delegation delegation = Delegation.in(signature).orElse(null);
    DelegationScope scope = delegations;
    if (delegation == null || scope == null) {
      return signedByOperator.test(message, signature) ? Status.OK : MISMATCH;
    }
    if (!delegation.signs(message, scope.mesh().get(), signedByOperator)) {
      return MISMATCH;
    }
    if (scope.revoked().test(delegation.delegate())) {
      return Status.PERMISSION_DENIED.withDescription(Delegation.REVOKED);
    }
    return delegation
        .expiry(scope.wallMillis().getAsLong())
        .map(Status.PERMISSION_DENIED::withDescription)
        .orElse(Status.OK);
  }
}
