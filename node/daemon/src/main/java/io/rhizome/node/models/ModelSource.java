// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import io.rhizome.gossip.NodeId;
import io.rhizome.store.Chunk;
import io.rhizome.store.ChunkIndex;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletionStage;

/**
 * Fetches model data from peers. Results are untrusted: the caller must verify them.
 *
 * <p>Methods never block or throw. A stage fails with a message meant for operators, and cancelling
 * its future cancels the call. Stages never complete on an event loop, so dependent actions may
 * block.
 */
public interface ModelSource {
  /** Fetches a manifest by id. */
  CompletionStage<SignedManifest> manifest(NodeId holder, Digest id);

  /** Fetches a file's chunk index. Fails if the index does not match the file's size. */
  CompletionStage<ChunkIndex> index(NodeId holder, Manifest.File file);

  /** Fetches one chunk of a file. */
  CompletionStage<Fetched> chunk(NodeId holder, Digest file, Chunk chunk);

  /**
   * A peer's response to a chunk request.
   *
   * @param bytes the unverified chunk
   * @param requestsWait true if inference requests are queued at the peer
   */
  record Fetched(ByteBuffer bytes, boolean requestsWait) {}
}
