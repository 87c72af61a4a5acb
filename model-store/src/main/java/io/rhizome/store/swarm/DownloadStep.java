// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.swarm;

import io.rhizome.gossip.NodeId;

/** An action that a {@link Download} asks its driver to execute. */
public sealed interface DownloadStep {
  /** A call to a peer. The driver passes the step back with the result. */
  sealed interface Call extends DownloadStep {
    /** Distinguishes the calls of one download. */
    long number();

    NodeId peer();
  }

  /**
   * Request a range of a chunk, and write it to the file.
   *
   * @param chunk the chunk's position in the index
   * @param offset the start of the range within the chunk
   */
  record Ask(long number, NodeId peer, int chunk, int offset, int length) implements Call {}

  /**
   * Send this node's holdings to a peer, which answers with an {@link Offer}.
   *
   * @param insists true if this node gets chunks nowhere else
   */
  record Tell(long number, NodeId peer, Holdings holdings, boolean insists) implements Call {}

  /** Cancel a call and ignore its result. */
  record Cancel(Call call) implements DownloadStep {}

  /** Compare a written chunk with its digest, and call {@link Download#onVerified}. */
  record Verify(int chunk) implements DownloadStep {}

  /** A peer sent wrong bytes for a chunk, and is not asked again. */
  record Banned(NodeId peer, int chunk) implements DownloadStep {}

  /** All chunks are here. The calls that are still open tell that to peers, and should finish. */
  record Complete() implements DownloadStep {}

  /** No peer is left that could supply the missing chunks. */
  record Failed(String why) implements DownloadStep {}
}
