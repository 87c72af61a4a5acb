// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.cores;

import io.rhizome.node.executor.cores.Work.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides which part gets the next free core.
 *
 * <p>A long request should use all cores while it is alone, and yet not keep a short one waiting.
 * It therefore asks for a core for each of its parts. A free core goes to:
 *
 * <ol>
 *   <li>the most urgent priority;
 *   <li>within it, the tenant that has the fewest cores;
 *   <li>then the request with the fewest parts left, and of equal ones the oldest.
 * </ol>
 *
 * <p>A stream of short requests would starve a long one. The oldest request of a priority therefore
 * goes first once it has had no core for a while. That never happens twice in a row, nor to a new
 * request that has just waited for a part.
 *
 * <p>Has no thread and no clock. Not thread-safe.
 */
final class CoreQueue {

  /** About the time of a part, so the oldest request keeps about half a core. */
  static final long PATIENCE_NANOS = 50_000_000L;

  /** The same beside more urgent work, which should hardly notice. */
  static final long LOW_PRIORITY_PATIENCE_NANOS = 1_000_000_000L;

  /** A part that has been given a core. */
  record Part(Work work, int index) {}

  private final int cores;

  /** Work with parts that have not started, the oldest first. */
  private final List<Work> waiting = new ArrayList<>();

  private final Map<String, Integer> coresByTenant = new HashMap<>();
  private final Comparator<Work> order =
      Comparator.comparing((Work work) -> work.kind == Kind.OFFER)
          .thenComparingInt(work -> work.requester.priority())
          .thenComparingInt(work -> coresByTenant.getOrDefault(work.requester.tenant(), 0))
          .thenComparingInt(Work::waitingParts);
  private int busy;
  private int blocked;
  private boolean lastWasOverdue;
  private boolean lastWasPart;

  CoreQueue(int cores) {
    this.cores = cores;
  }

  /** Queues work. The thread that splits a request into parts gives up its core with this call. */
  void add(long nowNanos, Work work) {
    work.idleSinceNanos = nowNanos;
    waiting.add(work);
    if (work.kind == Kind.PARTS) {
      count(work, -1);
    }
  }

  /** Gives a free core to the next part. Returns null if no core is free or no part can start. */
  @Nullable Part poll(long nowNanos) {
    Work next = busy - blocked < cores ? choose(nowNanos) : null;
    if (next == null) {
      return null;
    }
    lastWasPart = next.kind == Kind.PARTS;
    count(next, 1);
    next.running++;
    return takePart(next);
  }

  /** Takes the next part for a thread that has a core already. Returns null if none is left. */
  @Nullable Part takePart(Work work) {
    if (work.waitingParts() <= 1) {
      waiting.remove(work);
    }
    return work.waitingParts() == 0 ? null : new Part(work, work.started++);
  }

  /** Takes back the core of a part from {@link #poll}, unless its request now continues on it. */
  void onEnd(long nowNanos, Work work) {
    work.running--;
    work.idleSinceNanos = nowNanos;
    if (work.waitingParts() == 0) {
      waiting.remove(work);
    }
    if (work.kind != Kind.PARTS || !work.isDone()) {
      count(work, -1);
    }
  }

  /** Sets the number of parts that wait for something else. Others use their cores meanwhile. */
  void setBlocked(int parts) {
    blocked = parts;
  }

  /** Returns the cores that each running part may compute on: all if it is alone, 1 in a crowd. */
  int coresPerPart() {
    return Math.max(1, cores / Math.max(1, busy - blocked));
  }

  boolean isIdle() {
    return busy == 0 && waiting.isEmpty();
  }

  void remove(Work work) {
    waiting.remove(work);
  }

  private @Nullable Work choose(long nowNanos) {
    Work best = null;
    for (Work work : waiting) {
      if (work.waitingParts() == 0 || work.running >= work.width) {
        continue;
      }
      if (work.unwanted.getAsBoolean()) {
        return work;
      }
      if (best == null || order.compare(work, best) < 0) {
        best = work;
      }
    }
    if (best == null) {
      return null;
    }
    boolean hasWaited = lastWasOverdue || (lastWasPart && best.kind == Kind.REQUEST);
    Work overdue = hasWaited ? null : findOverdue(nowNanos, best.requester.priority());
    lastWasOverdue = overdue != null;
    return overdue == null ? best : overdue;
  }

  private @Nullable Work findOverdue(long nowNanos, int mostUrgent) {
    Work overdue = null;
    long seenPriorities = 0;
    for (Work work : waiting) {
      int priority = work.requester.priority();
      if (work.kind == Kind.OFFER || (seenPriorities & (1L << priority)) != 0) {
        continue;
      }
      seenPriorities |= 1L << priority;
      long patience = priority > mostUrgent ? LOW_PRIORITY_PATIENCE_NANOS : PATIENCE_NANOS;
      if (work.running == 0
          && nowNanos - work.idleSinceNanos >= patience
          && (overdue == null || work.idleSinceNanos - overdue.idleSinceNanos < 0)) {
        overdue = work;
      }
    }
    return overdue;
  }

  private void count(Work work, int change) {
    busy += change;
    coresByTenant.merge(work.requester.tenant(), change, (a, b) -> a + b == 0 ? null : a + b);
  }
}
