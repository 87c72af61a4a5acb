// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.entry;

import static java.util.concurrent.TimeUnit.HOURS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.rhizome.gossip.Backoff;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the nearest entry that answers, and decides when to probe which entry. A state machine
 * without threads, clocks or IO. Not thread-safe.
 *
 * <p>Requests have no time limit here. An entry is judged by its probes, and by the bytes of its
 * responses, so a long request is kept as long as its entry answers probes.
 *
 * <pre>
 * from     to       if
 * any      UP       a probe is answered
 * UP       SILENT   a probe is late, and another entry has answered one since
 * SILENT   UP       bytes of a response arrive
 * any      DOWN     a probe fails or stays unanswered, or a request cannot connect
 * </pre>
 *
 * A late probe alone proves little, because the client's own link may be congested. Repeatable
 * requests leave a silent entry. The others end only when it is down.
 */
final class EntryChoice {
  /** An entry with open requests is probed after this long without a sign of life. */
  private static final long QUIET_NANOS = SECONDS.toNanos(1);

  /** A probe is late after this time and four round trips. */
  private static final long LATE_NANOS = SECONDS.toNanos(2);

  /** A probe has failed after this time and eight round trips. */
  private static final long FAILED_NANOS = SECONDS.toNanos(10);

  /** A client is idle after this long without a request. It then only refreshes its list. */
  private static final long ACTIVE_NANOS = MINUTES.toNanos(5);

  private static final long LIST_NANOS = SECONDS.toNanos(20);
  private static final long IDLE_LIST_NANOS = HOURS.toNanos(1);

  /** All entries are measured this often, and after a move. Each costs a TLS handshake. */
  private static final long SURVEY_NANOS = HOURS.toNanos(1);

  /** The pause before a failed entry is probed again. It doubles up to the next constant. */
  private static final long FIRST_PAUSE_NANOS = MILLISECONDS.toNanos(250);

  /** Grows with the number of failed entries, so that their probes have a fixed cost together. */
  private static final long PAUSE_NANOS = SECONDS.toNanos(5);

  private static final int ENTRIES_PER_PAUSE = 4;
  private static final long LONGEST_PAUSE_NANOS = MINUTES.toNanos(5);

  /** The probes of one measurement. The first one includes the handshake. */
  private static final int SAMPLES = 4;

  /** Limits the handshakes that a survey starts within a second, for thin links. */
  private static final int MAX_FRESH_PROBES = 4;

  /** Another entry must be nearer by an eighth and by this much, so that noise changes nothing. */
  private static final long MARGIN_NANOS = MILLISECONDS.toNanos(2);

  private static final Comparator<State> BY_DISTANCE =
      Comparator.comparingLong(
          state -> state.samples.isEmpty() ? Long.MAX_VALUE : state.rttNanos());

  /** What the driver must do. */
  sealed interface Step {}

  /** Probes an entry, and reports {@link #onAnswer} or {@link #onFailure} unless disconnected. */
  record Probe(Entry entry, boolean wantsList) implements Step {}

  /** Moves the entry's repeatable requests whose answer has not begun. */
  record Evacuate(Entry entry) implements Step {}

  /** Closes the entry's connections, which ends its probe and its requests. */
  record Disconnect(Entry entry) implements Step {}

  /** The reason why an entry cannot be used. */
  enum Fault {
    /** A probe failed. */
    UNREACHABLE,
    /** The address belongs to another machine or offers too little. That rarely changes. */
    UNSUITABLE,
    /** A request could not connect, although probes may succeed. */
    REQUEST
  }

  private enum Health {
    UP,
    SILENT,
    DOWN
  }

  private static final class State {
    final Entry entry;
    final Deque<Long> samples = new ArrayDeque<>();
    Health health = Health.DOWN;
    boolean listed = true;
    boolean connected;
    int samplesWanted = SAMPLES;
    int openRequests;
    int failures;
    int requestFailures;
    long heardNanos;
    long busySinceNanos;
    long retryNanos;
    @Nullable Long probedNanos;

    State(Entry entry, long nowNanos) {
      this.entry = entry;
      heardNanos = nowNanos;
      busySinceNanos = nowNanos;
      retryNanos = nowNanos;
    }

    /** The least of the recent round trips, because delays only add to it; 0 if unknown. */
    long rttNanos() {
      return samples.isEmpty() ? 0 : Collections.min(samples);
    }

    boolean isOverdue(long nowNanos, long limitNanos) {
      return probedNanos != null && nowNanos - Math.max(probedNanos, heardNanos) > limitNanos;
    }

    boolean isLate(long nowNanos) {
      return isOverdue(nowNanos, LATE_NANOS + 4 * rttNanos());
    }
  }

  private final Map<Entry, State> states = new LinkedHashMap<>();
  private final List<Step> steps = new ArrayList<>();
  private @Nullable State current;
  private long usedNanos;
  private long listDueNanos;
  private long surveyDueNanos;
  private long surveyedNanos;

  EntryChoice(Collection<Entry> entries, long nowNanos) {
    usedNanos = nowNanos;
    listDueNanos = nowNanos;
    surveyedNanos = nowNanos;
    // A process that has just started measures its own start, so it soon measures again.
    surveyDueNanos = nowNanos + SECONDS.toNanos(15);
    setEntries(entries, nowNanos);
  }

  /** Replaces the entries. One that is left out still finishes its requests. */
  void setEntries(Collection<Entry> entries, long nowNanos) {
    entries.forEach(entry -> states.putIfAbsent(entry, new State(entry, nowNanos)));
    states.values().forEach(state -> state.listed = entries.contains(state.entry));
    if (current != null && !current.listed) {
      survey(nowNanos);
    }
  }

  /** Returns the entry for new requests. */
  Optional<Entry> current() {
    return Optional.ofNullable(current).map(state -> state.entry);
  }

  /** Returns the best of the wanted entries that answer: the current one, else the nearest. */
  Optional<Entry> best(Predicate<Entry> wanted) {
    return current().isEmpty() || current().filter(wanted).isPresent()
        ? current()
        : nearest(state -> wanted.test(state.entry)).map(state -> state.entry);
  }

  /** Notes that a request needs an entry. This ends idleness. */
  void onDemand(long nowNanos) {
    usedNanos = nowNanos;
  }

  void onRequestBegun(Entry entry, long nowNanos) {
    State state = state(entry);
    state.connected = true;
    // Requests that their clients give up must not restart the wait for a sign of life.
    if (state.openRequests++ == 0 && state.heardNanos - state.busySinceNanos >= 0) {
      state.busySinceNanos = nowNanos;
    }
    usedNanos = nowNanos;
  }

  void onRequestEnded(Entry entry, long nowNanos) {
    state(entry).openRequests--;
    usedNanos = nowNanos;
  }

  /** Notes bytes of a response. */
  void onHeard(Entry entry, long nowNanos) {
    State state = state(entry);
    state.heardNanos = nowNanos;
    state.requestFailures = 0;
    if (state.health == Health.SILENT) {
      state.health = Health.UP;
    }
  }

  /** Notes the answer to a probe. */
  void onAnswer(Entry entry, long nowNanos) {
    State state = state(entry);
    Long sentNanos = state.probedNanos;
    if (sentNanos == null) {
      return;
    }
    if (state.health == Health.DOWN) {
      state.samplesWanted = SAMPLES;
    }
    state.probedNanos = null;
    state.health = Health.UP;
    state.heardNanos = nowNanos;
    state.failures = 0;
    state.samplesWanted = Math.max(0, state.samplesWanted - 1);
    state.samples.addLast(nowNanos - sentNanos);
    if (state.samples.size() > 2 * SAMPLES) {
      state.samples.removeFirst();
    }
    for (State other : states.values()) {
      if (other.health == Health.UP && other.isLate(sentNanos)) {
        other.health = Health.SILENT;
        steps.add(new Evacuate(other.entry));
      }
    }
  }

  void onFailure(Entry entry, Fault fault, long nowNanos) {
    State state = state(entry);
    if (state.equals(current)) {
      survey(nowNanos);
    }
    long failed = states.values().stream().filter(other -> other.health == Health.DOWN).count();
    long pauseNanos =
        switch (fault) {
          case UNREACHABLE ->
              doubled(state.failures++, PAUSE_NANOS * (1 + failed / (ENTRIES_PER_PAUSE + 1)));
          case REQUEST -> doubled(2 * ++state.requestFailures, LONGEST_PAUSE_NANOS);
          case UNSUITABLE -> LONGEST_PAUSE_NANOS;
        };
    state.retryNanos = nowNanos + pauseNanos;
    state.health = Health.DOWN;
    state.samplesWanted = 0;
    disconnect(state);
  }

  private static long doubled(int times, long limitNanos) {
    return new Backoff(FIRST_PAUSE_NANOS, limitNanos).after(times);
  }

  /** Notes that this machine's addresses have changed, and with them maybe all distances. */
  void onNetworkChange(long nowNanos) {
    surveyDueNanos = nowNanos;
    for (State state : states.values()) {
      state.samples.clear();
      state.failures = 0;
      state.retryNanos = nowNanos;
    }
  }

  /** Applies time limits, chooses the entry and returns what to do. Call it after each event. */
  List<Step> advance(long nowNanos) {
    boolean active =
        nowNanos - usedNanos < ACTIVE_NANOS
            || states.values().stream().anyMatch(state -> state.openRequests > 0);
    for (State state : states.values()) {
      if (state.isOverdue(nowNanos, FAILED_NANOS + 8 * state.rttNanos())) {
        onFailure(state.entry, Fault.UNREACHABLE, nowNanos);
      } else if (state.health == Health.UP && state.openRequests > 0 && state.isLate(nowNanos)) {
        askOthers(nowNanos);
      }
    }
    if (active && nowNanos - surveyDueNanos >= 0) {
      survey(nowNanos);
    }
    choose();
    probe(active, nowNanos);
    for (State state : states.values()) {
      boolean needed = state.openRequests > 0 || state.probedNanos != null;
      if (state.connected && !needed && !(active && state.equals(current))) {
        disconnect(state);
      }
    }
    states.values().removeIf(state -> !state.listed && !state.connected && state.openRequests == 0);
    List<Step> due = List.copyOf(steps);
    steps.clear();
    return due;
  }

  /** Finds out whether a late probe is the entry's fault. */
  private void askOthers(long nowNanos) {
    boolean askedSince =
        states.values().stream()
            .filter(state -> state.health == Health.UP && state.openRequests > 0)
            .filter(state -> state.isLate(nowNanos))
            .allMatch(state -> state.isLate(surveyedNanos));
    if (!askedSince) {
      survey(nowNanos);
    }
  }

  private void survey(long nowNanos) {
    surveyedNanos = nowNanos;
    surveyDueNanos = nowNanos + SURVEY_NANOS;
    states.values().forEach(state -> state.samplesWanted = SAMPLES);
  }

  private void choose() {
    // An entry that has not answered since the last survey began may have failed with its site.
    State nearest = nearest(state -> state.heardNanos - surveyedNanos >= 0).orElse(null);
    State kept = current;
    if (kept == null || !kept.listed || kept.health != Health.UP) {
      current = nearest;
    } else if (nearest != null
        && kept.samplesWanted == 0
        && !nearest.samples.isEmpty()
        && isNearer(nearest, kept)) {
      current = nearest;
    }
  }

  private static boolean isNearer(State one, State other) {
    return one.rttNanos() + MARGIN_NANOS < other.rttNanos() * 7 / 8;
  }

  private Optional<State> nearest(Predicate<State> wanted) {
    return listed()
        .filter(state -> state.health == Health.UP && wanted.test(state))
        .min(BY_DISTANCE);
  }

  private void probe(boolean active, long nowNanos) {
    long fresh =
        listed()
            .filter(state -> state.probedNanos != null)
            .filter(state -> !state.isOverdue(nowNanos, QUIET_NANOS))
            .count();
    List<State> nearestFirst = new ArrayList<>(states.values());
    nearestFirst.sort(BY_DISTANCE);
    for (State state : nearestFirst) {
      if (state.probedNanos != null) {
        continue;
      }
      boolean wantsList =
          state.equals(current) && nowNanos - listDueNanos >= (active ? 0 : IDLE_LIST_NANOS);
      boolean watched =
          state.health != Health.DOWN
              && state.openRequests > 0
              && nowNanos - Math.max(state.heardNanos, state.busySinceNanos) >= QUIET_NANOS;
      if (wantsList || watched || (active && fresh < MAX_FRESH_PROBES && isDue(state, nowNanos))) {
        fresh++;
        state.connected = true;
        state.probedNanos = nowNanos;
        listDueNanos = wantsList ? nowNanos + LIST_NANOS : listDueNanos;
        steps.add(new Probe(state.entry, wantsList));
      }
    }
  }

  /** A failed entry is tried again only if it might be chosen, or in a survey. */
  private boolean isDue(State state, long nowNanos) {
    if (!state.listed) {
      return false;
    }
    if (state.health != Health.DOWN) {
      return state.samplesWanted > 0 || state.health == Health.SILENT;
    }
    State used = current;
    // A single sample includes the handshake, and says little about the distance.
    boolean promising = used == null || state.samples.size() < 2 || isNearer(state, used);
    return nowNanos - state.retryNanos >= 0 && (promising || state.samplesWanted > 0);
  }

  private void disconnect(State state) {
    state.connected = false;
    state.probedNanos = null;
    steps.add(new Disconnect(state.entry));
  }

  private Stream<State> listed() {
    return states.values().stream().filter(state -> state.listed);
  }

  private State state(Entry entry) {
    State state = states.get(entry);
    if (state == null) {
      throw new IllegalArgumentException("unknown entry " + entry);
    }
    return state;
  }
}
