// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.identity.Identity;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The keys that a client shows, and the files by which it recognises nodes.
 *
 * @param apiKey empty for none
 * @param client its key for TLS; null for none
 * @param operator the file of an operator's key, which proves calls that only read too; null for
 *     none
 * @param known the files that vouch for nodes
 */
record Credentials(
    String apiKey, @Nullable Identity client, @Nullable Path operator, KnownMesh known) {
  static final Credentials NONE = new Credentials("", null, null, KnownMesh.NOTHING);

  /** The same for a connection to the node with that id. */
  Credentials expecting(NodeId node) {
    return new Credentials(apiKey, client, operator, known.of(node));
  }
}
