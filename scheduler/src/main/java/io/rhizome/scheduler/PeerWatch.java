// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.NodeId;

/**
 * Decides how long an attempt waits for a silent node. It needs no latency samples: a holder that
 * loads a model or computes for minutes answers load probes meanwhile. It judges no path. Each
 * PROBE is reported to the owner of the paths, whose verdict returns in the view and shortens the
 * patience. A state machine without clock or IO. Not thread-safe.
 *
 * <pre>
 * state    event                                      next     action
 * HEARD    nothing came for the quiet time            PROBING  PROBE
 * PROBING  anything came from the node                HEARD    NONE
 * PROBING  the patience has passed                    PROBING  SUSPECT, at each further check
 * PROBING  the view doubts the node or its paths,
 *          and the least patience has passed          PROBING  SUSPECT, at each further check
 * PROBING  the check is late: this node was paused    PROBING  PROBE, and the patience restarts
 * </pre>
 *
 * <p>The patience is 2 s plus the link's allowance, but at most a quarter of the time that the
 * attempt has. With a deadline of 2 s, a silent node is probed after 250 ms and suspected after
 * 750.
 */
final class PeerWatch {
  /**
   * The first quiet time, and the interval of checks while a probe is unanswered. It exceeds the
   * time in which {@link Peers} sends no second probe, so a skipped probe means one that is under
   * way.
   */
  static final long CHECK_NANOS = 250_000_000L;

  private static final long MAX_QUIET_NANOS = 1_000_000_000L;

  /** Outlasts a long garbage collection, and a packet that is lost twice. */
  private static final long PATIENCE_NANOS = 2_000_000_000L;

  /** A probe waits behind an upload, assumed at 1 Mbit/s, until the receiver's next receipt. */
  private static final long UPLOAD_NANOS_PER_BYTE = 8_000;

  private static final long MAX_UPLOAD_BYTES = PATIENCE_NANOS / UPLOAD_NANOS_PER_BYTE;

  /** The share of an attempt's time that is spent waiting for the answer to a probe. */
  private static final int DEADLINE_SHARE = 4;

  /** What the driver has to do. */
  enum Action {
    NONE,
    PROBE,
    SUSPECT
  }

  final NodeId node;
  private final long sentNanos;
  private final long maxPatienceNanos;
  private final long uploadNanos;

  private long nextNanos;
  private boolean probing;
  private long probedNanos;

  /** Watches a node for an attempt of this size, which has {@code leftNanos} until its deadline. */
  PeerWatch(NodeId node, long sentNanos, long leftNanos, long bytes) {
    this.node = node;
    this.sentNanos = sentNanos;
    this.maxPatienceNanos = leftNanos / DEADLINE_SHARE;
    this.uploadNanos = Math.min(bytes, MAX_UPLOAD_BYTES) * UPLOAD_NANOS_PER_BYTE;
    this.nextNanos = sentNanos + CHECK_NANOS;
  }

  /** The time at which {@link #onCheck} is due. */
  long nextNanos() {
    return nextNanos;
  }

  /**
   * Judges the node.
   *
   * @param silentNanos the time since anything came from it
   * @param allowanceNanos the time that its link may add to an exchange
   */
  Action onCheck(ClusterView view, long silentNanos, long allowanceNanos) {
    long now = view.nowNanos();
    boolean paused = now - nextNanos > CHECK_NANOS;
    nextNanos = now + CHECK_NANOS;
    // A long wait is probed less often, which spares a metered link.
    long quietNanos = Math.max(CHECK_NANOS, Math.min(MAX_QUIET_NANOS, (now - sentNanos) / 4));
    probing &= silentNanos > now - probedNanos;
    if (!probing && silentNanos < quietNanos) {
      nextNanos = Math.max(nextNanos, now + quietNanos - silentNanos);
      return Action.NONE;
    }
    if (!probing || paused) {
      probing = true;
      probedNanos = now;
      return Action.PROBE;
    }
    NodeView peer = view.node(node).orElse(null);
    long leastNanos = CHECK_NANOS + 2 * (peer == null ? 0 : Math.max(0, peer.rttNanos()));
    long patienceNanos =
        peer == null || peer.isDoubted()
            ? leastNanos
            : Math.max(
                leastNanos,
                Math.min(maxPatienceNanos, PATIENCE_NANOS + uploadNanos + allowanceNanos));
    if (now - probedNanos >= patienceNanos) {
      return Action.SUSPECT;
    }
    nextNanos = Math.min(nextNanos, probedNanos + patienceNanos);
    return Action.NONE;
  }
}
