// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.identity;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.store.Digest;
import java.security.PublicKey;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/**
 * The mesh's members with their roles, keys and labels. Thread-safe and non-blocking. Results may
 * change at any time, so do not cache them.
 */
public interface EnrolledMembers {
  /** The labels that can be set only at enrollment. */
  List<String> LABELS = List.of("region", "security", "site", "tier");

  /** Returns whether a key may act as a node: gossip, forward and fetch. */
  boolean isNode(NodeId id);

  /** Returns whether a key may administer nodes and sign models. */
  boolean isOperator(NodeId id);

  /** Returns a node's name; empty if it is not enrolled. */
  Optional<String> name(NodeId node);

  /** Returns a node's public key; empty if it is not enrolled. */
  Optional<PublicKey> publicKey(NodeId node);

  /** The labels that were given with enrollment ({@code region}, {@code site}, {@code tier}). */
  SortedMap<String, String> labels(NodeId node);

  /**
   * The rights that were given with enrollment. Ask {@link #isNode} too: a stranger has no limits.
   */
  default NodeRights rights(NodeId node) {
    return NodeRights.ALL;
  }

  /** Verifies a signature by an enrolled node or operator. */
  boolean verify(NodeId signer, byte[] message, byte[] signature);

  /**
   * Verifies an operator's signature of a message about a subject, such as the id of a manifest.
   */
  default boolean trusts(NodeId signer, Digest subject, byte[] message, byte[] signature) {
    return isOperator(signer) && verify(signer, message, signature);
  }
}
