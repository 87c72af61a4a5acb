// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.query;

import io.rhizome.node.observability.reports.history.EventKey;
import io.rhizome.v1.EventAnswer;
import io.rhizome.v1.MeshEvent;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reduces the records that several observers made of one event to the earliest. Stateless. */
final class EventMerge {
  static final int DEFAULT_LIMIT = 200;
  static final int MAX_LIMIT = 5_000;

  /** Covers the time that news of a death takes across metered links. */
  private static final long SAME_EVENT_MILLIS = 120_000;

  /** Bounds the work for a record. Gossip finds fewer absences of one node in two minutes. */
  private static final int MAX_COMPARED = 32;

  private EventMerge() {}

  /** The fields that all records of one event share. */
  private record Content(String kind, String subject, String site, String text) {}

  /** An event that is kept, and the observers whose records it stands for. */
  private static final class Kept {
    private final Set<String> observers = new HashSet<>();

    /** The earliest record, with the absence that any has named. A later merge needs that. */
    private MeshEvent listed;

    Kept(MeshEvent first) {
      listed = first;
      observers.add(first.getObserver());
    }

    /** A record that names no absence fits any. */
    boolean fits(MeshEvent event) {
      long absence = listed.getAbsence();
      return absence == event.getAbsence() || absence == 0 || event.getAbsence() == 0;
    }

    /** Takes a record that fits, unless it is too late or its observer's second. */
    boolean absorb(MeshEvent event) {
      if (event.getTimeMillis() - listed.getTimeMillis() >= SAME_EVENT_MILLIS
          || !observers.add(event.getObserver())) {
        return false;
      }
      if (listed.getAbsence() == 0 && event.getAbsence() != 0) {
        listed = listed.toBuilder().setAbsence(event.getAbsence()).build();
      }
      return true;
    }
  }

  /**
   * Returns each event once, oldest first. Two records of one observer are two events, and so are
   * those of two absences.
   */
  static List<MeshEvent> distinct(Collection<MeshEvent> records) {
    List<MeshEvent> sorted = new ArrayList<>(records);
    sorted.sort(
        Comparator.comparingLong(MeshEvent::getTimeMillis).thenComparing(MeshEvent::getKind));
    Set<EventKey> ids = new HashSet<>();
    Map<Content, Deque<Kept>> recent = new HashMap<>();
    List<Kept> events = new ArrayList<>();
    for (MeshEvent event : sorted) {
      if (ids.add(EventKey.of(event))) {
        Kept kept = event.getHasOccurrence() ? new Kept(event) : keepIfNew(event, recent);
        if (kept != null) {
          events.add(kept);
        }
      }
    }
    return events.stream().map(kept -> kept.listed).toList();
  }

  /** Returns null if a recent event absorbs the record. */
  private static @Nullable Kept keepIfNew(MeshEvent event, Map<Content, Deque<Kept>> recent) {
    Deque<Kept> newestFirst =
        recent.computeIfAbsent(
            new Content(event.getKind(), event.getSubject(), event.getSite(), event.getText()),
            first -> new ArrayDeque<>());
    Kept kept =
        newestFirst.stream()
            .limit(MAX_COMPARED)
            .filter(each -> each.fits(event))
            .findFirst()
            .orElse(null);
    if (kept != null && kept.absorb(event)) {
      return null;
    }
    newestFirst.addFirst(new Kept(event));
    return newestFirst.getFirst();
  }

  /** Returns the newest distinct events. */
  static EventAnswer.Builder newest(Collection<MeshEvent> records, int limit) {
    List<MeshEvent> events = distinct(records);
    return EventAnswer.newBuilder()
        .addAllEvents(events.subList(Math.max(0, events.size() - limit), events.size()))
        .setTruncated(events.size() > limit);
  }
}
