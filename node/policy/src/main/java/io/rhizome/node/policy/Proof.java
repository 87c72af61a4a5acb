// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import io.rhizome.gossip.Bytes;

/**
 * The signature that authorizes a proposal. An instance is unverified until a {@link ProposalGuard}
 * checks it. Immutable.
 *
 * @param by the kind of signing key
 * @param subject the id of the operator or node (52 base32 characters), or of the token
 * @param statement the signed data; empty if the key signed {@link Proposal#signedBytes()}; at most
 *     {@link PolicyLimits#MAX_PROOF_BYTES}
 * @param signature at most {@link PolicyLimits#MAX_PROOF_BYTES}
 */
public record Proof(By by, String subject, Bytes statement, Bytes signature) {
  /** The kind of signing key. */
  public enum By {
    /** An operator's key signed the proposal. */
    OPERATOR,
    /** An enrolled node's key signed the proposal. */
    NODE,
    /** A join token's key signed the joiner's statement. */
    TOKEN
  }

  public Proof {
    if (subject.length() > PolicyLimits.MAX_SUBJECT_CHARS
        || statement.size() > PolicyLimits.MAX_PROOF_BYTES
        || signature.size() > PolicyLimits.MAX_PROOF_BYTES) {
      throw new IllegalArgumentException("the proof's subject, statement or signature is too long");
    }
  }

  /** Returns the signer's name in records, such as {@code operator:abc...}. */
  public String author() {
    return switch (by) {
      case OPERATOR -> "operator:" + subject;
      case NODE -> "node:" + subject;
      case TOKEN -> "token:" + subject;
    };
  }
}
