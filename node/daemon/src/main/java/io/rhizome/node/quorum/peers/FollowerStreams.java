// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.quorum.peers;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** The bounded set of streams to this node's followers. Thread-safe. */
final class FollowerStreams {
  private final int max;
  private final List<FollowerStream> streams = new CopyOnWriteArrayList<>();

  FollowerStreams(int max) {
    this.max = max;
  }

  /** Adds a stream. Returns false if the limit is reached. */
  synchronized boolean add(FollowerStream stream) {
    return streams.size() < max && streams.add(stream);
  }

  synchronized void remove(FollowerStream stream) {
    streams.remove(stream);
  }

  /** Sends the heartbeats that are due, and any pending updates. Call every second. */
  void sendHeartbeats() {
    streams.forEach(FollowerStream::sendHeartbeat);
  }
}
