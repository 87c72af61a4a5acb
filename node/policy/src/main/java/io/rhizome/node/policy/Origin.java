// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The signed proposal that last wrote a resource, with the proposals that gave its signer the right
 * to. An instance is unverified until a {@link PolicyVerifier} checks it. Immutable.
 *
 * <p>Example: the origin of a node is its join. The grant of the join is the proposal that made the
 * token. That has no grant if one of the mesh's first operators signed it.
 *
 * @param grant the origin of the signer's key; null if the mesh trusts the proposal by itself
 */
public record Origin(Proposal proposal, @Nullable Origin grant) {

  /**
   * The key that marks a proposal as an endorsement. An endorsement becomes the origin of the
   * resources that it repeats, and changes none. This key is never stored.
   */
  public static final ResourceKey ENDORSEMENT = new ResourceKey("Endorsement", "mesh");

  /** The bytes that are counted for a proposal and for each change, apart from the bodies. */
  private static final int OVERHEAD_BYTES = 200;

  public Origin {
    if (grant != null && grant.chain().size() >= PolicyLimits.MAX_ORIGIN_LINKS) {
      throw new IllegalArgumentException(
          "the signer's key is at the end of a chain of %d keys; sign policy again with: `rhizome policy protect`"
              .formatted(PolicyLimits.MAX_ORIGIN_LINKS));
    }
  }

  /** Returns this origin and its grants, this one first. */
  public List<Origin> chain() {
    return Stream.iterate(this, link -> link != null, Origin::grant).toList();
  }

  /** Returns the proposal's change of a resource. */
  public Optional<Change> change(ResourceKey key) {
    return proposal.changes().stream().filter(change -> change.key().equals(key)).findFirst();
  }

  /** Returns about the size of the encoded proposal, without encoding it. */
  long estimatedBytes() {
    long bytes = OVERHEAD_BYTES;
    for (Change change : proposal.changes()) {
      bytes += OVERHEAD_BYTES + (change.body() == null ? 0 : change.body().length());
    }
    return bytes;
  }
}
