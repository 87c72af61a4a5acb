// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import io.rhizome.gossip.Bytes;
import java.util.List;

/**
 * A set of changes that commits atomically. It carries its own proof, so any node may forward or
 * repeat it. Immutable.
 *
 * @param id the deduplication key; a repetition gets the original result
 * @param mesh the mesh id, which prevents replay in another mesh
 * @param basis the policy version that the author saw; the proposal is rejected once the following
 *     record is evicted
 * @param changes 1 to {@link PolicyLimits#MAX_CHANGES} changes with distinct keys; a founding may
 *     have one more
 */
public record Proposal(ProposalId id, String mesh, long basis, List<Change> changes, Proof proof) {
  public Proposal {
    changes = List.copyOf(changes);
    boolean founds =
        proof.by() == Proof.By.NODE
            && changes.stream().anyMatch(change -> change.key().equals(PolicySnapshot.FOUNDING));
    int limit = founds ? PolicyLimits.MAX_FOUNDING_CHANGES : PolicyLimits.MAX_CHANGES;
    if (changes.isEmpty() || changes.size() > limit) {
      throw new IllegalArgumentException(
          "a proposal has 1 to %d changes, not %d".formatted(limit, changes.size()));
    }
    if (changes.stream().map(Change::key).distinct().count() != changes.size()) {
      throw new IllegalArgumentException("a proposal changes a resource twice");
    }
  }

  /** Returns whether this proposal only signs resources again. See {@link Origin#ENDORSEMENT}. */
  public boolean isEndorsement() {
    return changes.stream().anyMatch(change -> change.key().equals(Origin.ENDORSEMENT));
  }

  /** Returns the bytes to sign: the canonical encoding of everything except the proof. */
  public Bytes signedBytes() {
    return PolicyCodec.signedBytes(this);
  }
}
