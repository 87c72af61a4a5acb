// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The queue of one priority class: FIFO within a tenant and round robin among tenants, so a busy
 * tenant delays only itself. A tenant skips one turn for each of its requests that was batched out
 * of turn. Not thread-safe.
 */
final class ClassQueue<W> {
  /** In order of turns: the tenant at the front is next. */
  private final Map<String, Tenant<W>> tenants = new LinkedHashMap<>();

  private int size;

  /** The requests of a tenant, the oldest first. */
  private static final class Tenant<W> {
    /** Caps skipped turns, since other tenants' batches may keep including this one's requests. */
    private static final int MOST_TURNS = 32;

    final Deque<Ticket<W>> waiting = new ArrayDeque<>();
    private int turnsToSkip;

    /** Dequeues the tenant's oldest request; empty if the tenant skips this turn. */
    Optional<Ticket<W>> takeTurn() {
      if (turnsToSkip > 0) {
        turnsToSkip--;
        return Optional.empty();
      }
      return Optional.ofNullable(waiting.pollFirst());
    }

    /** Notes that a request of this tenant was taken out of turn. */
    void onShared() {
      turnsToSkip = Math.min(MOST_TURNS, turnsToSkip + 1);
    }

    /** True if there is nothing to remember of this tenant. */
    boolean isIdle() {
      return waiting.isEmpty() && turnsToSkip == 0;
    }
  }

  int size() {
    return size;
  }

  void add(Ticket<W> ticket) {
    tenants.computeIfAbsent(ticket.tenant(), name -> new Tenant<>()).waiting.addLast(ticket);
    size++;
  }

  /** Dequeues the next request; empty if the queue is empty. */
  Optional<Ticket<W>> poll() {
    Optional<Ticket<W>> ticket = Optional.empty();
    while (size > 0 && ticket.isEmpty()) {
      Iterator<Map.Entry<String, Tenant<W>>> turn = tenants.entrySet().iterator();
      Map.Entry<String, Tenant<W>> next = turn.next();
      String name = next.getKey();
      Tenant<W> tenant = next.getValue();
      turn.remove();
      ticket = tenant.takeTurn();
      if (!tenant.isIdle()) {
        tenants.put(name, tenant);
      }
    }
    ticket.ifPresent(taken -> onTaken(1));
    return ticket;
  }

  /** Dequeues all matching requests, round robin among tenants, oldest first. */
  List<Ticket<W>> pollAll(Predicate<Ticket<W>> filter) {
    List<Ticket<W>> taken = new ArrayList<>();
    List<Iterator<Ticket<W>>> turns = new ArrayList<>();
    tenants.values().forEach(tenant -> turns.add(tenant.waiting.iterator()));
    while (!turns.isEmpty()) {
      turns.removeIf(turn -> !takeNext(turn, filter, taken));
    }
    taken.forEach(ticket -> Objects.requireNonNull(tenants.get(ticket.tenant())).onShared());
    onTaken(taken.size());
    return taken;
  }

  private static <W> boolean takeNext(
      Iterator<Ticket<W>> waiting, Predicate<Ticket<W>> filter, List<Ticket<W>> taken) {
    while (waiting.hasNext()) {
      Ticket<W> ticket = waiting.next();
      if (filter.test(ticket)) {
        waiting.remove();
        taken.add(ticket);
        return true;
      }
    }
    return false;
  }

  /** The number of queued requests of a tenant. */
  int waiting(String tenant) {
    Tenant<W> own = tenants.get(tenant);
    return own == null ? 0 : own.waiting.size();
  }

  /** The time for which the oldest queued request of a tenant has waited; 0 if it has none. */
  long longestWaitNanos(long nowNanos, String tenant) {
    Tenant<W> own = tenants.get(tenant);
    Ticket<W> oldest = own == null ? null : own.waiting.peekFirst();
    return oldest == null ? 0 : nowNanos - oldest.queuedNanos;
  }

  /**
   * Dequeues the newest matching request from the longest tenant queue that has one. Considers only
   * queues longer than {@code moreThan}.
   */
  Optional<Ticket<W>> pollNewestOfLongest(int moreThan, Predicate<Ticket<W>> filter) {
    Ticket<W> found = null;
    int most = moreThan;
    for (Tenant<W> tenant : tenants.values()) {
      Deque<Ticket<W>> waiting = tenant.waiting;
      Ticket<W> newest = waiting.size() > most ? newest(waiting, filter) : null;
      if (newest != null) {
        found = newest;
        most = waiting.size();
      }
    }
    if (found == null) {
      return Optional.empty();
    }
    var _ = remove(found);
    return Optional.of(found);
  }

  private static <W> @Nullable Ticket<W> newest(
      Deque<Ticket<W>> waiting, Predicate<Ticket<W>> filter) {
    Iterator<Ticket<W>> newestFirst = waiting.descendingIterator();
    while (newestFirst.hasNext()) {
      Ticket<W> ticket = newestFirst.next();
      if (filter.test(ticket)) {
        return ticket;
      }
    }
    return null;
  }

  /** The number of requests that would be served before a new request of this tenant. */
  int ahead(String tenant) {
    Tenant<W> own = tenants.get(tenant);
    int ahead = waiting(tenant);
    int turns = ahead + 1 + (own == null ? 0 : own.turnsToSkip);
    for (Map.Entry<String, Tenant<W>> other : tenants.entrySet()) {
      if (!other.getKey().equals(tenant)) {
        ahead += Math.min(turns, other.getValue().waiting.size());
      }
    }
    return ahead;
  }

  /** Removes a request; false if it is not queued. */
  boolean remove(Ticket<W> ticket) {
    Tenant<W> tenant = tenants.get(ticket.tenant());
    if (tenant == null || !tenant.waiting.removeLastOccurrence(ticket)) {
      return false;
    }
    if (tenant.isIdle()) {
      tenants.remove(ticket.tenant());
    }
    onTaken(1);
    return true;
  }

  /** Updates the size, and resets skipped turns when the queue becomes empty. */
  private void onTaken(int count) {
    size -= count;
    if (size == 0) {
      tenants.clear();
    }
  }
}
