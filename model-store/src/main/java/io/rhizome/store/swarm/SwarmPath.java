// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.swarm;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The way from some peers to this node. The peers of another site share one, since they share an
 * uplink. A path carries one chunk after the other, so that each can be passed on early.
 */
final class SwarmPath {
  final DelayWindow window;
  final List<Neighbour> peers = new ArrayList<>();

  /** The chunk whose ranges are being requested, and the peer that they are requested from. */
  record Turn(Neighbour peer, ChunkAssembly assembly) {}

  @Nullable Turn turn;

  SwarmPath(DelayWindow window) {
    this.window = window;
  }
}
