// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.download;

import io.rhizome.gossip.NodeId;
import io.rhizome.store.ChunkIndex;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.StoredChunk;
import io.rhizome.store.swarm.Holdings;
import io.rhizome.store.swarm.Offer;
import java.nio.ByteBuffer;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;

/**
 * The calls of a download to its peers. Results are untrusted: the caller must verify them.
 *
 * <p>Methods never block or throw, and calls have no deadline. A future fails with a {@code
 * ModelException} if the peer answered with an error, and with another exception if it was not
 * reached. Cancelling it cancels the call. Futures never complete on an event loop, so dependent
 * actions may block. {@code onBytes} runs whenever a part of the answer arrives, and must not
 * block.
 */
public interface SwarmCalls {
  /** Returns calls that take only the paths that policy allows for a model. */
  default SwarmCalls about(String model) {
    return this;
  }

  /** Fetches a manifest by id. */
  CompletableFuture<SignedManifest> manifest(NodeId holder, Digest id, Runnable onBytes);

  /** Fetches a file's chunk index. Fails if the index does not match the file's size. */
  CompletableFuture<ChunkIndex> index(NodeId peer, Manifest.File file, Runnable onBytes);

  /**
   * Tells a peer what this node has of a file, and returns what the peer offers.
   *
   * @param directory describes the nodes that the peer introduces
   */
  CompletableFuture<Offer> exchange(
      NodeId peer, Digest file, Holdings holdings, boolean insists, PeerDirectory directory);

  /** Finds chunks in any file that a peer stores. The result is keyed by position in the index. */
  CompletableFuture<SortedMap<Integer, StoredChunk>> locate(NodeId peer, ChunkIndex index);

  /** Fetches a range. Fails unless the answer has the range's length. */
  CompletableFuture<Fetched> range(NodeId peer, ChunkRange range, Runnable onBytes);

  /**
   * A peer's response to a request for a range.
   *
   * @param bytes the unverified range
   * @param peerNanos the peer's monotonic clock when it answered; 0 if it did not say
   * @param requestsWait true if inference requests are queued at the peer
   */
  record Fetched(ByteBuffer bytes, long peerNanos, boolean requestsWait) {}
}
