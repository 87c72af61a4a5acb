// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.members;

import io.rhizome.gossip.NodeId;
import org.jspecify.annotations.Nullable;

/** The last two distinct packet senders. Shows whether any member could confirm a suspicion. */
final class RecentSenders {
  private @Nullable NodeId last;
  private @Nullable NodeId other;
  private long lastNanos;
  private long otherNanos;

  void onPacket(long now, NodeId from) {
    NodeId before = last;
    if (before == null || !before.equals(from)) {
      other = before;
      otherNanos = lastNanos;
      last = from;
    }
    lastNanos = now;
  }

  /** True if a member other than {@code exceptFor} sent a packet since the given time. */
  boolean receivedSince(long nanos, NodeId exceptFor) {
    return (last != null && !last.equals(exceptFor) && lastNanos >= nanos)
        || (other != null && !other.equals(exceptFor) && otherNanos >= nanos);
  }
}
