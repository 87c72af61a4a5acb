// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.reports.query;

import io.rhizome.node.reports.history.EventKey;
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
    private final long timeMillis;
    private final Set<String> observers = new HashSet<>();

    /** The absence that one of the records has named, or 0. */
    private long absence;

    Kept(MeshEvent first) {
      timeMillis = first.getTimeMillis();
      absence = first.getAbsence();
      observers.add(first.getObserver());
    }

    /** A record that names no absence, such as one of release 0.4, fits any. */
    boolean fits(MeshEvent event) {
      return absence == event.getAbsence() || absence == 0 || event.getAbsence() == 0;
    }

    /** Takes a record that fits, unless it is too late or its observer's second. */
    boolean absorb(MeshEvent event) {
      if (event.getTimeMillis() - timeMillis >= SAME_EVENT_MILLIS
          || !observers.add(event.getObserver())) {
        return false;
      }
      if (absence == 0) {
        absence = event.getAbsence();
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
    List<MeshEvent> events = new ArrayList<>();
    for (MeshEvent event : sorted) {
      if (ids.add(EventKey.of(event)) && (event.getHasOccurrence() || isNew(event, recent))) {
        events.add(event);
      }
    }
    return events;
  }

  private static boolean isNew(MeshEvent event, Map<Content, Deque<Kept>> recent) {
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
      return false;
    }
    newestFirst.addFirst(new Kept(event));
    return true;
  }

  /** Returns the newest distinct events. */
  static EventAnswer.Builder newest(Collection<MeshEvent> records, int limit) {
    List<MeshEvent> events = distinct(records);
    return EventAnswer.newBuilder()
        .addAllEvents(events.subList(Math.max(0, events.size() - limit), events.size()))
        .setTruncated(events.size() > limit);
  }
}
