// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.swarm;

import io.rhizome.gossip.NodeId;

/** An action that a {@link Download} asks its driver to execute. */
public sealed interface DownloadStep {
  /**
   * Request a chunk from a peer, and pass this step back with the result.
   *
   * @param number distinguishes requests for the same chunk
   * @param peer the peer to ask
   * @param chunk the chunk's position in the index
   */
  record Ask(long number, NodeId peer, int chunk) implements DownloadStep {}

  /** Cancel a chunk request and ignore its result. */
  record Cancel(Ask ask) implements DownloadStep {}

  /** All chunks are here. */
  record Complete() implements DownloadStep {}

  /** No usable peer is left. */
  record Failed(String why) implements DownloadStep {}
}
