// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum.peers;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** The bounded set of streams to this node's followers. Thread-safe. */
final class FollowerStreams {
  private final int max;
  private final List<FollowerStream> streams = new CopyOnWriteArrayList<>();

  private boolean closed;

  FollowerStreams(int max) {
    this.max = max;
  }

  /** Adds a stream. Returns false if the limit is reached, or after {@link #close}. */
  synchronized boolean add(FollowerStream stream) {
    return !closed && streams.size() < max && streams.add(stream);
  }

  synchronized void remove(FollowerStream stream) {
    streams.remove(stream);
  }

  /** Ends all streams, and accepts no more. */
  void close() {
    synchronized (this) {
      closed = true;
    }
    streams.forEach(stream -> stream.fail("the voter is stopping"));
  }

  /** Sends the heartbeats that are due, and any pending updates. Call every second. */
  void sendHeartbeats() {
    streams.forEach(FollowerStream::sendHeartbeat);
  }
}
