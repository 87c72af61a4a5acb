// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.members;

import io.rhizome.gossip.NodeId;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Limits unconfirmed suspicions. One source is enough to route around a member, which is fast, but
 * a badly connected or hostile source could make all members look unreachable. So once a member is
 * the only source of max({@value #FEW}, N/8) suspicions, its further suspicions need a second
 * source. A real mass failure has many sources.
 */
final class UnconfirmedSuspicions {
  private static final int FEW = 3;
  private static final int SHARE = 8;

  private final SortedMap<NodeId, Integer> countBySource = new TreeMap<>();

  /** Updates the counts after a member's suspicion or status changed. */
  void update(Peer peer) {
    Suspicion suspicion = peer.status.usable() ? peer.suspicion : null;
    NodeId now = suspicion == null ? null : suspicion.soleSource();
    NodeId before = peer.soleSource;
    if (!Objects.equals(now, before)) {
      peer.soleSource = now;
      count(before, -1);
      count(now, 1);
    }
  }

  private void count(@Nullable NodeId source, int change) {
    if (source != null) {
      int count = countBySource.getOrDefault(source, 0) + change;
      if (count == 0) {
        countBySource.remove(source);
      } else {
        countBySource.put(source, count);
      }
    }
  }

  /** True if the member is itself credibly suspected, so that routing ignores its suspicions. */
  boolean discredits(Peer suspect, int members) {
    NodeId alone = suspect.soleSource;
    return suspect.suspicion != null && (alone == null || isBelowLimit(alone, members));
  }

  /** True if the source is below its limit of unconfirmed suspicions. */
  boolean isBelowLimit(NodeId source, int members) {
    return countBySource.getOrDefault(source, 0) < Math.max(FEW, members / SHARE);
  }
}
