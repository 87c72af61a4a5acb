// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.reports.query;

import io.rhizome.node.reports.history.EventKey;
import io.rhizome.v1.EventAnswer;
import io.rhizome.v1.MeshEvent;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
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

  private EventMerge() {}

  /** An event that is kept, and the observers whose records it stands for. */
  private record Kept(long timeMillis, Set<String> observers) {}

  /** Returns each event once, oldest first. Two records of one observer are two events. */
  static List<MeshEvent> distinct(Collection<MeshEvent> records) {
    List<MeshEvent> sorted = new ArrayList<>(records);
    sorted.sort(
        Comparator.comparingLong(MeshEvent::getTimeMillis).thenComparing(MeshEvent::getKind));
    Set<EventKey> ids = new HashSet<>();
    Map<List<String>, Kept> latest = new HashMap<>();
    List<MeshEvent> events = new ArrayList<>();
    for (MeshEvent event : sorted) {
      if (ids.add(EventKey.of(event)) && (event.getHasOccurrence() || isNew(event, latest))) {
        events.add(event);
      }
    }
    return events;
  }

  private static boolean isNew(MeshEvent event, Map<List<String>, Kept> latest) {
    List<String> content =
        List.of(event.getKind(), event.getSubject(), event.getSite(), event.getText());
    Kept kept = latest.get(content);
    if (kept != null
        && event.getTimeMillis() - kept.timeMillis() < SAME_EVENT_MILLIS
        && kept.observers().add(event.getObserver())) {
      return false;
    }
    latest.put(
        content, new Kept(event.getTimeMillis(), new HashSet<>(Set.of(event.getObserver()))));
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
