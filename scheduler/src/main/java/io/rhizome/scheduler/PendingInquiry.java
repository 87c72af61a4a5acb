// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import java.util.ArrayList;
import java.util.List;

/**
 * An {@link Inquiry} from its start to the decision. The answers are recorded in {@link Peers}, so
 * the view has them. Not thread-safe.
 */
final class PendingInquiry {
  /** The peers that get a load probe. A probe cannot pass a relay, so other peers get none. */
  final List<NodeId> probed = new ArrayList<>();

  /** The time at which the router decides without the missing answers. */
  final long untilNanos;

  private final Request request;
  private final List<NodeId> nodes;
  private final long startedNanos;
  private final List<NodeId> answered = new ArrayList<>();
  private int ended;

  PendingInquiry(Inquiry inquiry, Request request, ClusterView view, long deadlineNanos) {
    this.request = request;
    nodes = inquiry.nodes();
    startedNanos = view.nowNanos();
    untilNanos = startedNanos + Math.min(inquiry.waitNanos(), (deadlineNanos - startedNanos) / 2);
    for (NodeView node : candidates(view)) {
      if (!node.id().equals(view.self()) && node.reachability() instanceof Reachability.Direct) {
        probed.add(node.id());
      }
    }
  }

  /** Counts a probe that was answered or has failed, and returns true if it was the last. */
  boolean onProbeEnded(long nowNanos, NodeId peer, Peers peers) {
    if (peers.silentNanos(nowNanos, peer) <= nowNanos - startedNanos) {
      answered.add(peer);
    }
    return ++ended == probed.size();
  }

  /** Returns the nodes that are still candidates, without those that were probed in vain. */
  List<NodeView> answers(ClusterView view) {
    long waitedNanos = view.nowNanos() - startedNanos;
    return candidates(view).stream()
        .filter(node ->
            !probed.contains(node.id())
                || answered.contains(node.id())
                || node.loadAgeNanos() <= waitedNanos)
        .toList();
  }

  private List<NodeView> candidates(ClusterView view) {
    Candidates candidates = Candidates.of(request, view);
    return nodes.stream().flatMap(id -> candidates.of(id).stream()).toList();
  }
}
