// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Limits the unfinished requests that this node has at a peer which has just started.
 *
 * <p>A new node looks idle, so routers would send it a full share at once, while its code is not
 * compiled yet. Its window begins at {@value #FIRST_WINDOW} requests and doubles every two seconds,
 * until the limit ends after twelve. As in TCP, quick answers free the window quickly, so a peer
 * that keeps up is not held back, and a light load is routed as ever.
 *
 * <p>A peer is new if it has joined, restarted or returned. The membership shows that, so nothing
 * is sent for it. The peers that this node meets during its own first twelve seconds are not new.
 * {@link Candidates} applies the windows. Immutable.
 */
public final class SlowStart {
  /** Limits no peer. */
  public static final SlowStart NONE = since(0);

  private static final int FIRST_WINDOW = 4;
  private static final long DOUBLING_NANOS = 2_000_000_000L;
  private static final long LENGTH_NANOS = 6 * DOUBLING_NANOS;

  private final long ownStartNanos;
  private final SortedMap<NodeId, Long> startNanos;
  private final long latestStartNanos;

  private SlowStart(long ownStartNanos, SortedMap<NodeId, Long> startNanos, long latestStartNanos) {
    this.ownStartNanos = ownStartNanos;
    this.startNanos = startNanos;
    this.latestStartNanos = latestStartNanos;
  }

  /** Returns the state of a node that starts at that time. */
  public static SlowStart since(long nowNanos) {
    return new SlowStart(nowNanos, Collections.emptySortedMap(), nowNanos);
  }

  /**
   * Returns the state after a change of the membership.
   *
   * @param beforeNanos the last time at which {@code before} was known to be current. New peers
   *     count as started then, so a change that is noticed late limits nobody.
   */
  public SlowStart after(MembershipView before, long beforeNanos, MembershipView now) {
    if (beforeNanos - ownStartNanos < LENGTH_NANOS) {
      return this;
    }
    SortedMap<NodeId, Long> starts = new TreeMap<>(startNanos);
    starts.values().removeIf(start -> beforeNanos - start >= LENGTH_NANOS);
    long latest = latestStartNanos;
    for (Member member : now.members().values()) {
      Member earlier = before.members().get(member.id());
      if (member.status().usable() && (earlier == null || !isSameRun(earlier, member))) {
        starts.put(member.id(), beforeNanos);
        latest = beforeNanos;
      }
    }
    return new SlowStart(ownStartNanos, starts, latest);
  }

  /** The upper half of an incarnation counts the member's starts. */
  private static boolean isSameRun(Member earlier, Member member) {
    return earlier.status().usable()
        && earlier.incarnation() >>> Integer.SIZE == member.incarnation() >>> Integer.SIZE;
  }

  /** True if some peer has a window at that time. */
  boolean isActive(long nowNanos) {
    return !startNanos.isEmpty() && nowNanos - latestStartNanos < LENGTH_NANOS;
  }

  /** Returns the most unfinished requests at a peer; {@link Integer#MAX_VALUE} unless it is new. */
  public int window(long nowNanos, NodeId peer) {
    Long start = startNanos.get(peer);
    return start == null || nowNanos - start >= LENGTH_NANOS
        ? Integer.MAX_VALUE
        : FIRST_WINDOW << (int) (Math.max(0, nowNanos - start) / DOUBLING_NANOS);
  }
}
