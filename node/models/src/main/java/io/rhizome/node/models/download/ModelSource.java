// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.download;

import io.rhizome.gossip.NodeId;
import io.rhizome.store.Digest;
import io.rhizome.store.SignedManifest;
import java.util.concurrent.CompletionStage;

/**
 * Fetches manifests from peers. Results are untrusted: the caller must verify them.
 *
 * <p>Never blocks or throws. A stage fails with a message meant for operators, and cancelling its
 * future cancels the call. Stages never complete on an event loop, so dependent actions may block.
 */
public interface ModelSource {
  /** Fetches a manifest by id, for a request that waits. Fails if the holder makes no progress. */
  CompletionStage<SignedManifest> manifest(NodeId holder, Digest id);
}
