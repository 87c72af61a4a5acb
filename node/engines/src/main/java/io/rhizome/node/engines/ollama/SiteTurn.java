// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.GetOllamaCopyResponse.Stage;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Decides how long a copy waits for another node of its site that copies the same model.
 *
 * <p>A node cannot pass on a layer before its Ollama has the whole model. So one node fetches the
 * model from outside, and the others then get it from that node. A node that fetches already goes
 * first, and otherwise the one with the lowest ID.
 *
 * <p>Answers are stale when they arrive. So a node says that it fetches, and then asks once more
 * before it does. Not thread-safe.
 */
final class SiteTurn {
  /** The time in which gossip tells of a copy that has just ended. */
  static final long GOSSIP_NANOS = TimeUnit.SECONDS.toNanos(10);

  /**
   * A node may only claim to fetch. It gets the time that 250 kbit/s need, up to a limit, because a
   * second copy hurts most on a thin link. An honest node says when its copy has failed.
   */
  private static final long NANOS_PER_BYTE = 32_000;

  private static final long MAX_WAIT_NANOS = TimeUnit.DAYS.toNanos(1);

  private final NodeId self;
  private final long limitAt;
  private long waitUntil;
  private Stage stage = Stage.WAITING;

  SiteTurn(NodeId self, long modelBytes, long nowNanos) {
    this.self = self;
    limitAt =
        nowNanos
            + GOSSIP_NANOS
            + Math.min(modelBytes, MAX_WAIT_NANOS / NANOS_PER_BYTE) * NANOS_PER_BYTE;
    waitUntil = nowNanos;
  }

  /** Returns what the node must tell the others before it asks them again. */
  Stage stage() {
    return stage;
  }

  /** Returns whether to fetch now, given what the site's other nodes do with the model. */
  boolean begins(long nowNanos, Map<NodeId, Stage> others) {
    if (others.entrySet().stream().anyMatch(other -> goesFirst(other.getKey(), other.getValue()))) {
      waitUntil = nowNanos + GOSSIP_NANOS;
    }
    boolean waits = nowNanos - waitUntil < 0 && nowNanos - limitAt < 0;
    boolean wasAnnounced = stage == Stage.FETCHING;
    stage = waits ? Stage.WAITING : Stage.FETCHING;
    return wasAnnounced && !waits;
  }

  private boolean goesFirst(NodeId other, Stage its) {
    return other.compareTo(self) < 0
        ? its != Stage.NONE
        : its == Stage.FETCHING && stage == Stage.WAITING;
  }
}
