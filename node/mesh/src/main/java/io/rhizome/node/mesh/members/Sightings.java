// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.members;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import java.util.Collection;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the last sighting of every enrolled node, after gossip has forgotten it. Reads the
 * membership whenever it is asked. Thread-safe; does not block.
 */
public final class Sightings {
  private final Supplier<MembershipView> membership;
  private final Predicate<NodeId> enrolled;
  private final LongSupplier wallMillis;
  private SortedMap<NodeId, Sighting> known = Collections.emptySortedMap();
  private @Nullable MembershipView observed;
  private long observedMillis;

  public Sightings(
      Supplier<MembershipView> membership, Predicate<NodeId> enrolled, LongSupplier wallMillis) {
    this.membership = membership;
    this.enrolled = enrolled;
    this.wallMillis = wallMillis;
  }

  /** Returns the sightings by node, as an immutable map. Lacks the nodes that were never seen. */
  public synchronized SortedMap<NodeId, Sighting> current() {
    MembershipView view = membership.get();
    long now = wallMillis.getAsLong();
    if (!view.equals(observed)) {
      observe(view, now);
    }
    observedMillis = now;
    return known;
  }

  /** Lets time pass. The period of the calls is the precision of the last-seen times. */
  public synchronized void tick() {
    SortedMap<NodeId, Sighting> next = new TreeMap<>(current());
    next.replaceAll((id, sighting) -> sighting.expire(observedMillis));
    known = Collections.unmodifiableSortedMap(next);
  }

  private void observe(MembershipView view, long now) {
    SortedMap<NodeId, Sighting> next = new TreeMap<>();
    known.forEach((id, old) -> next.put(id, old.endingAt(observedMillis)));
    for (Member member : view.members().values()) {
      Sighting old = known.get(member.id());
      next.put(
          member.id(),
          old == null ? Sighting.of(member, now) : old.update(member, observedMillis, now));
    }
    next.keySet().removeIf(enrolled.negate());
    known = Collections.unmodifiableSortedMap(next);
    observed = view;
  }

  /** Adopts this node's sightings of its last run. Call it before anything else. */
  public synchronized void restore(Collection<Sighting> saved) {
    SortedMap<NodeId, Sighting> restored = new TreeMap<>();
    saved.forEach(sighting -> restored.put(sighting.id(), sighting));
    known = restored;
    observed = null;
  }

  /**
   * Adopts a peer's sightings if they are later than this node's. A member that is present here
   * stays as this node sees it.
   *
   * @return true if a member was unknown, or known in an earlier state
   */
  public synchronized boolean merge(Collection<Sighting> reported) {
    SortedMap<NodeId, Sighting> next = new TreeMap<>(current());
    boolean news = false;
    for (Sighting sighting : reported) {
      Sighting own = next.get(sighting.id());
      boolean later =
          own == null
              || (!own.presence().isPresent()
                  && sighting.isAfter(own.incarnation(), own.seenMillis()));
      if (later && !sighting.presence().isPresent() && enrolled.test(sighting.id())) {
        news |= own == null || own.incarnation() < sighting.incarnation();
        // The peer's clock may be ahead.
        long seen = Math.min(sighting.seenMillis(), observedMillis);
        next.put(
            sighting.id(),
            new Sighting(
                sighting.id(),
                sighting.presence(),
                sighting.incarnation(),
                seen,
                sighting.state(),
                sighting.awaited()));
      }
    }
    known = Collections.unmodifiableSortedMap(next);
    return news;
  }
}
