// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.events;

import io.rhizome.scheduler.Rendezvous;
import io.rhizome.v1.MeshEvent;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.function.LongSupplier;

/** Completes this node's events, and holds them until the history takes them. Thread-safe. */
public final class PendingEvents implements EventSink {
  /** The oldest event is dropped beyond this many. The history takes them every second. */
  private static final int MAX_PENDING = 4_096;

  private static final int MAX_NAME_CHARS = 128;
  private static final int MAX_TEXT_CHARS = 512;

  private final String observer;
  private final String observerSite;
  private final LongSupplier wallMillis;
  private final Queue<MeshEvent> pending = new ArrayDeque<>();
  private long recorded;

  public PendingEvents(String observer, String observerSite, LongSupplier wallMillis) {
    this.observer = observer;
    this.observerSite = observerSite;
    this.wallMillis = wallMillis;
  }

  @Override
  public void record(String kind, String subject, String site, String text, String occurrence) {
    recordAt(wallMillis.getAsLong(), kind, subject, site, text, occurrence);
  }

  /** Records an event that happened at an earlier time. */
  public synchronized void recordAt(
      long timeMillis, String kind, String subject, String site, String text, String occurrence) {
    add(describe(timeMillis, kind, subject, site, text, occurrence));
  }

  /** Records a change of the membership, with {@link MeshEvent#getAbsence its absence}. */
  public synchronized void recordChange(
      long timeMillis, String kind, String subject, String site, String text, long absence) {
    add(describe(timeMillis, kind, subject, site, text, "").setAbsence(absence));
  }

  private void add(MeshEvent.Builder event) {
    if (pending.size() == MAX_PENDING) {
      pending.remove();
    }
    pending.add(event.build());
  }

  private MeshEvent.Builder describe(
      long timeMillis, String kind, String subject, String site, String text, String occurrence) {
    String unique = occurrence.isEmpty() ? observer + timeMillis + "." + recorded++ : occurrence;
    return MeshEvent.newBuilder()
        .setId(Rendezvous.key(String.join("\n", kind, subject, site, unique)))
        .setHasOccurrence(!occurrence.isEmpty())
        .setTimeMillis(timeMillis)
        .setKind(cut(kind, MAX_NAME_CHARS))
        .setSubject(cut(subject, MAX_NAME_CHARS))
        .setSite(cut(site, MAX_NAME_CHARS))
        .setText(cut(text, MAX_TEXT_CHARS))
        .setObserver(observer)
        .setObserverSite(observerSite);
  }

  private static String cut(String text, int maxChars) {
    return text.length() <= maxChars ? text : text.substring(0, maxChars - 3) + "...";
  }

  /** Removes and returns the waiting events, oldest first. */
  public synchronized List<MeshEvent> take() {
    List<MeshEvent> taken = List.copyOf(pending);
    pending.clear();
    return taken;
  }
}
