// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import java.util.List;

/**
 * An operator's signed order that fences all previous voters and makes one node the only voter.
 * Immutable.
 *
 * @param mesh the mesh id, which prevents replay in another mesh
 * @param number the epoch number, from 1; epoch 0 precedes the first recovery
 * @param node the new voter
 * @param operator the signer of {@link #signedBytes}
 * @param signature at most {@link PolicyLimits#MAX_PROOF_BYTES}
 */
public record EpochStatement(
    String mesh, long number, NodeId node, NodeId operator, Bytes signature) {
  /**
   * An epoch's versions start at the next multiple, so the lost voters' versions are not reused.
   */
  public static final long VERSIONS = 1_000_000;

  public EpochStatement {
    if (number < 1) {
      throw new IllegalArgumentException("the epoch number must be at least 1, not " + number);
    }
    if (mesh.length() > PolicyLimits.MAX_SUBJECT_CHARS
        || signature.size() > PolicyLimits.MAX_PROOF_BYTES) {
      throw new IllegalArgumentException("the epoch statement's mesh id or signature is too long");
    }
  }

  /** Returns whether a later version of policy belongs to a later epoch. */
  public static boolean isRecoveredBetween(long version, long later) {
    return version / VERSIONS < later / VERSIONS;
  }

  /** Returns the bytes that the operator signs. */
  public Bytes signedBytes() {
    return PolicyCodec.signedBytes(this);
  }

  /**
   * Returns the epoch's number and node in ASCII. If two operators choose the same number, the
   * higher node id wins on all nodes.
   */
  public String label() {
    return number + " " + node;
  }

  /** Returns whether this statement replaces {@code other}. */
  public boolean supersedes(EpochStatement other) {
    return number != other.number ? number > other.number : node.compareTo(other.node) > 0;
  }

  /**
   * Builds the epoch's initial image: the current resources and one record of the order. Earlier
   * history is dropped, because it may be incomplete.
   *
   * @param last the node's newest image; an excerpt becomes the whole policy
   * @param id a fresh id
   * @param stampMillis the wall clock in Unix milliseconds
   */
  public PolicyImage begin(PolicyImage last, ProposalId id, long stampMillis) {
    long version = Math.max(last.snapshot().version() / VERSIONS + 1, number) * VERSIONS;
    PolicyRecord order =
        new PolicyRecord(version, id, "operator:" + operator, stampMillis, List.of());
    return new PolicyImage(
        new PolicySnapshot(
            version, last.select(key -> !PolicySnapshot.isMark(key)).snapshot().resources()),
        List.of(order),
        last.origins());
  }
}
