// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.Identity;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A client's credentials and trust anchors.
 *
 * @param apiKey empty if there is none
 * @param client the TLS client key, or null
 * @param operator the operator key file, or null; also authenticates read-only calls
 * @param known the trust anchors for verifying nodes
 */
record Credentials(
    String apiKey, @Nullable Identity client, @Nullable Path operator, KnownMesh known) {
  static final Credentials NONE = new Credentials("", null, null, KnownMesh.NOTHING);

  /** Returns a copy that expects the given node's key. */
  Credentials expecting(NodeId node) {
    return new Credentials(apiKey, client, operator, known.of(node));
  }
}
