// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import io.rhizome.scheduler.Priority;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Keeps a {@link QueueShedder} for each kind of request that has had to wait. Requests are of one
 * kind if they have the same class and tenant, and a similar time to their deadlines. Impatient
 * clients thus shorten only their own wait. Holds at most {@value #MAX_KINDS} kinds. Not
 * thread-safe.
 */
final class QueueShedders {
  private static final int MAX_KINDS = 256;

  private final Map<Kind, QueueShedder> kinds = new LinkedHashMap<>();

  /** A kind, whose {@code patience} changes with each fourfold time to the deadline. */
  private record Kind(Priority priority, String tenant, int patience) {
    static Kind of(long nowNanos, Ticket<?> ticket) {
      int patience = Long.numberOfLeadingZeros(ticket.deadlineNanos() - nowNanos) / 2;
      return new Kind(ticket.priority(), ticket.tenant(), patience);
    }
  }

  /** Returns the shedder for a new request that finds no free slot. */
  QueueShedder of(long nowNanos, Ticket<?> ticket) {
    Kind kind = Kind.of(nowNanos, ticket);
    if (kinds.size() == MAX_KINDS && !kinds.containsKey(kind)) {
      kinds.remove(kinds.keySet().iterator().next());
    }
    return kinds.computeIfAbsent(kind, first -> new QueueShedder(nowNanos));
  }

  /** Records a new request that finds a free slot. Its kind has no standing queue. */
  void onFreeSlot(long nowNanos, Ticket<?> ticket) {
    if (!kinds.isEmpty()) {
      kinds.computeIfPresent(
          Kind.of(nowNanos, ticket),
          (kind, shedder) -> {
            shedder.onStart(nowNanos, 0);
            return shedder.isShedding(nowNanos) ? shedder : null;
          });
    }
  }
}
