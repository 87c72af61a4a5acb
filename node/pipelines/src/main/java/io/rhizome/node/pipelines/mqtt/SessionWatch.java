// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.mqtt;

import io.rhizome.mesh.v1.SessionNotes;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.problem.Severity;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Reports a broker that has lost a pipeline's persistent session, or that promises less than was
 * asked. Thread-safe; does not block.
 *
 * <p>A session is lost if the broker confirmed a subscription, to this node or an earlier owner,
 * and answers a later CONNECT without a session. No node can count the messages that went with it.
 */
public final class SessionWatch {
  /** A loss is a problem for this long, so that an alert can fire and an operator can see it. */
  private static final Duration LOSS_SHOWN = Duration.ofMinutes(10);

  /** A loss that follows another within this time is no further event. */
  private static final Duration EVENT_PAUSE = Duration.ofMinutes(1);

  /** A session that expires sooner may not outlast a restart of its node. */
  private static final long SAFE_EXPIRY_SECONDS = 60;

  private final String pipeline;
  private final String site;
  private final String session;
  private final EventSink events;
  private final LongSupplier nanos;
  private final LongSupplier wallMillis;
  private String filter = "";
  private long lostAtMillis;
  private long lossEndNanos;
  private long expirySeconds = Packets.NEVER_EXPIRES;
  private boolean atMostOnce;

  /** Creates the watch of a {@code session}, which is named by its broker and its client id. */
  public SessionWatch(
      String pipeline,
      String site,
      String session,
      EventSink events,
      LongSupplier nanos,
      LongSupplier wallMillis) {
    this.pipeline = pipeline;
    this.site = site;
    this.session = session;
    this.events = events;
    this.nanos = nanos;
    this.wallMillis = wallMillis;
    lossEndNanos = nanos.getAsLong();
  }

  /**
   * The topic filter that the broker confirmed last; empty if it is not known to have a session.
   */
  synchronized String confirmedFilter() {
    return filter;
  }

  synchronized void onConnected(long grantedExpirySeconds) {
    expirySeconds = grantedExpirySeconds;
  }

  synchronized void onSubscribed(String confirmed, int grantedQos) {
    filter = confirmed;
    atMostOnce = grantedQos == 0;
  }

  void onLost() {
    if (noteLoss()) {
      events.record(
          "pipeline-session-lost",
          pipeline,
          site,
          "The broker lost the session of pipeline %s. Messages since the pipeline's last connection get no result."
              .formatted(pipeline));
    }
  }

  /** Returns true if an event is due. */
  private synchronized boolean noteLoss() {
    boolean due = lossLeftMillis() <= LOSS_SHOWN.minus(EVENT_PAUSE).toMillis();
    lostAtMillis = wallMillis.getAsLong();
    lossEndNanos = nanos.getAsLong() + LOSS_SHOWN.toNanos();
    return due;
  }

  private long lossLeftMillis() {
    return Math.max(0, TimeUnit.NANOSECONDS.toMillis(lossEndNanos - nanos.getAsLong()));
  }

  /** Returns what the next owner must know. */
  public synchronized SessionNotes notes() {
    return SessionNotes.newBuilder()
        .setSession(session)
        .setFilter(filter)
        .setLostAtMillis(lostAtMillis)
        .setLossLeftMillis(lossLeftMillis())
        .build();
  }

  /** Adds what another owner or an earlier run knew, if that concerns the same session. */
  public synchronized void adopt(SessionNotes notes) {
    if (!notes.getSession().equals(session) || notes.getFilter().isEmpty()) {
      return;
    }
    filter = notes.getFilter();
    long leftMillis = Math.min(notes.getLossLeftMillis(), LOSS_SHOWN.toMillis());
    if (leftMillis > lossLeftMillis()) {
      lostAtMillis = notes.getLostAtMillis();
      lossEndNanos = nanos.getAsLong() + TimeUnit.MILLISECONDS.toNanos(leftMillis);
    }
  }

  /** Returns the faults of the session as one problem. */
  public synchronized Optional<Problem> problem() {
    List<String> faults = new ArrayList<>();
    List<String> remedies = new ArrayList<>();
    if (lossLeftMillis() > 0) {
      faults.add(
          "lost its session, and with it any messages that waited until "
              + Instant.ofEpochMilli(lostAtMillis).truncatedTo(ChronoUnit.SECONDS));
      remedies.add(
          "turn on the broker's persistence, and check its session expiry; a loss is shown for %d minutes"
              .formatted(LOSS_SHOWN.toMinutes()));
    }
    if (atMostOnce) {
      faults.add("grants only QoS 0, so messages are lost while the pipeline is away or busy");
      remedies.add("allow QoS 1 at the broker");
    }
    boolean harmful = !faults.isEmpty() || expirySeconds < SAFE_EXPIRY_SECONDS;
    if (expirySeconds != Packets.NEVER_EXPIRES) {
      faults.add(
          "keeps its session for only %d s, so a longer outage loses messages"
              .formatted(expirySeconds));
      remedies.add("raise the broker's limit on the session expiry");
    }
    if (faults.isEmpty()) {
      return Optional.empty();
    }
    String summary = "the broker of pipeline " + pipeline + " " + String.join("; it ", faults);
    return Optional.of(
        ProblemKind.PIPELINE_SESSION
            .of(pipeline, site, summary, String.join("; ", remedies))
            .withSeverity(harmful ? Severity.WARNING : Severity.INFO));
  }
}
