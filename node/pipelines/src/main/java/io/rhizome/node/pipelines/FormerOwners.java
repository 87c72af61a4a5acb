// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.rhizome.gossip.NodeId;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * The nodes that may have older messages of a pipeline than its owner, whose own messages wait for
 * theirs. Only {@link #areAwaited} is thread-safe.
 *
 * <p>A new owner cannot tell a slow node from one without messages. So it claims the pipeline at
 * each node that may have run it, and waits until that node answers that it has none. It stops
 * waiting if gossip gives the node up, if it has to refuse the node's messages, or after {@link
 * #PATIENCE_NANOS} without any.
 */
final class FormerOwners {
  /** Bounds the wait for a node that is alive, but moves nothing. A batch takes 20 s at most. */
  static final long PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final SortedMap<NodeId, Former> nodes = new TreeMap<>();
  private volatile boolean awaited;

  private static final class Former {
    final long sinceNanos;

    /** Until this time the node counts as alive, whatever gossip says. */
    long aliveUntilNanos;

    /** The end of the wait for the node. */
    long awaitedUntilNanos;

    boolean awaited = true;

    Former(long nowNanos) {
      sinceNanos = nowNanos;
      aliveUntilNanos = nowNanos;
      awaitedUntilNanos = nowNanos + PATIENCE_NANOS;
    }
  }

  /** True while the owner's own messages must wait. */
  boolean areAwaited() {
    return awaited;
  }

  /** Begins to wait for all nodes that may have run the pipeline. */
  void onTakeover(long nowNanos, Collection<NodeId> others) {
    others.forEach(node -> nodes.put(node, new Former(nowNanos)));
    update();
  }

  /** Notes a node that says that it has messages. This does not prolong a wait. */
  void onAnnouncement(long nowNanos, NodeId node) {
    heardFrom(nowNanos, node);
    update();
  }

  /** Notes that messages of a node are on this node's disk. More may follow. */
  void onMessages(long nowNanos, NodeId node) {
    Former former = heardFrom(nowNanos, node);
    former.awaited = true;
    former.awaitedUntilNanos = nowNanos + PATIENCE_NANOS;
    update();
  }

  /** Notes that this node's disk did not take a node's messages. */
  void onRefused(long nowNanos, NodeId node) {
    heardFrom(nowNanos, node).awaited = false;
    update();
  }

  private Former heardFrom(long nowNanos, NodeId node) {
    Former former = nodes.computeIfAbsent(node, first -> new Former(nowNanos));
    former.aliveUntilNanos = nowNanos + Ownership.LEASE_NANOS;
    return former;
  }

  /** Notes a node's answer that it has no messages and reads none. An outdated one is ignored. */
  void onFinished(long askedNanos, NodeId node) {
    Former former = nodes.get(node);
    if (former != null && askedNanos - former.sinceNanos >= 0) {
      nodes.remove(node);
      update();
    }
  }

  /**
   * Ends the waits that are over.
   *
   * @param flowing true if this node's source works; until then, no node moves messages to it
   */
  void onRound(long nowNanos, boolean flowing, Predicate<NodeId> usable) {
    nodes
        .entrySet()
        .removeIf(
            node -> nowNanos - node.getValue().aliveUntilNanos >= 0 && !usable.test(node.getKey()));
    for (Former former : nodes.values()) {
      if (!flowing) {
        former.awaitedUntilNanos = nowNanos + PATIENCE_NANOS;
      }
      former.awaited &= nowNanos - former.awaitedUntilNanos < 0;
    }
    update();
  }

  /** Returns the nodes that need the owner's claims, although they may no longer be candidates. */
  List<NodeId> list() {
    return List.copyOf(nodes.keySet());
  }

  /** Forgets all nodes, because this one is not the owner. */
  void clear() {
    nodes.clear();
    update();
  }

  private void update() {
    awaited = nodes.values().stream().anyMatch(former -> former.awaited);
  }
}
