// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.policy;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.Bytes;
import io.rhizome.it.OperatorKey;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.v1.ProposeRequest;
import java.util.List;

/** Creates proposals signed by an operator. Thread-safe. */
record ProposalSigner(OperatorKey operator, String mesh) {
  /** The kind of all resources that the benchmark writes. */
  static final String KIND = "Site";

  /** Returns the key of a benchmark resource. */
  static ResourceKey key(String name) {
    return new ResourceKey(KIND, name);
  }

  /** Returns a resource body that is unique to {@code mark}. */
  static String body(String mark) {
    return "{\"region\":\"" + mark + "\",\"tier\":\"edge\"}";
  }

  /** Returns a signed request, which is safe to resend. */
  ProposeRequest request(ProposalId id, long basis, Change change) {
    String subject = operator.id().toString();
    Proposal draft =
        new Proposal(
            id,
            mesh,
            basis,
            List.of(change),
            new Proof(Proof.By.OPERATOR, subject, Bytes.EMPTY, Bytes.EMPTY));
    Bytes signature = Bytes.of(operator.sign(draft.signedBytes().toArray()));
    Proposal signed =
        new Proposal(
            id,
            mesh,
            basis,
            draft.changes(),
            new Proof(Proof.By.OPERATOR, subject, Bytes.EMPTY, signature));
    return ProposeRequest.newBuilder()
        .setProposal(ByteString.copyFrom(PolicyCodec.encode(signed)))
        .build();
  }
}
