// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.identity;

import com.google.protobuf.MessageLite;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.ProofFormat;

/** An operator's proof that arrived outside gRPC. An instance is not yet verified. Immutable. */
public final class ReceivedProof {
  private final byte[] operator;
  private final byte[] nonce;
  private final byte[] signature;

  /**
   * Creates a proof.
   *
   * @param signature in DER, or a {@link Delegation}
   */
  public ReceivedProof(byte[] operator, byte[] nonce, byte[] signature) {
    this.operator = operator.clone();
    this.nonce = nonce.clone();
    this.signature = signature.clone();
  }

  /** Verifies and consumes the proof of a call to this node that has no message. */
  public Status verify(OperatorProofs proofs, String method) {
    return proofs.verify(method, nonce, operator, signature, new byte[0]);
  }

  /** Verifies the signature of a call to any node. Only that node can check the nonce. */
  public Status verifySignature(
      OperatorProofs proofs, String method, NodeId node, MessageLite request) {
    return proofs.verifySignature(
        method,
        operator,
        ProofFormat.message(method, node, nonce, request.toByteArray()),
        signature);
  }

  /** Returns an interceptor that attaches the proof to a gRPC call. */
  public ClientInterceptor asInterceptor() {
    Metadata headers = new Metadata();
    headers.put(ProofFormat.OPERATOR, operator);
    headers.put(ProofFormat.NONCE, nonce);
    headers.put(ProofFormat.SIGNATURE, signature);
    return MetadataUtils.newAttachHeadersInterceptor(headers);
  }
}
