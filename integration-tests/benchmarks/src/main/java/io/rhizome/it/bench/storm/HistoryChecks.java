// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import io.rhizome.simulator.invariants.EndedRequest;
import io.rhizome.simulator.invariants.Invariant;
import io.rhizome.simulator.invariants.PolicyHistory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongPredicate;

/** The invariants that a finished history must meet, at the nodes of both releases. Does no IO. */
final class HistoryChecks {
  /** The default deadline of a request, and as much again for a slow machine. */
  private static final Duration DEADLINE = Duration.ofSeconds(60);

  /** The time in which a write must reach a node, which includes a detour and an election. */
  private static final long SPREAD_MILLIS = 45_000;

  /** A follower saves its policy once a second, and the write takes time too. */
  private static final long UNSAVED_MILLIS = 2_000;

  /** A node that served a placed model this soon before and after a request held it in between. */
  private static final long HELD_MILLIS = 30_000;

  /** The error of a node that halts after its time for a stop, which a slow machine can cause. */
  private static final String SLOW_STOP = "shutdown timed out";

  private final FaultTimeline timeline;
  private final List<Event.Request> requests;
  private final List<Event.Write> writes;
  private final List<Event.Read> reads;
  private final List<Event.LoggedError> errors;
  private final List<Event.Violation> found = new ArrayList<>();

  private HistoryChecks(List<Event> events) {
    timeline = new FaultTimeline(History.select(events, Event.Fault.class));
    requests = History.select(events, Event.Request.class);
    writes = History.select(events, Event.Write.class);
    reads = History.select(events, Event.Read.class);
    errors = History.select(events, Event.LoggedError.class);
  }

  /** Returns the violations in a history. */
  static List<Event.Violation> check(List<Event> events) {
    HistoryChecks checks = new HistoryChecks(events);
    checks.requests.forEach(checks::checkRequest);
    for (Event.Read read : checks.reads) {
      checks.checkPolicyDoesNotGoBack(read);
      checks.checkPolicyArrives(read);
    }
    checks.checkWritesSucceed(History.select(events, Event.FailedWrite.class));
    checks.checkPolicyHistory();
    checks.checkLogs();
    checks.found.addAll(new PermittedVersions(events, checks.timeline).findViolations());
    return checks.found;
  }

  private void violate(String invariant, Object evidence) {
    found.add(new Event.Violation(invariant, evidence.toString()));
  }

  private void checkPolicyHistory() {
    PolicyHistory<Map<String, Integer>> history = new PolicyHistory<>(this::violate);
    for (Event.Write write : writes) {
      history.onAcknowledged(
          write.toString(),
          write.version(),
          values -> values.getOrDefault(write.document(), 0) >= write.value());
    }
    for (Event.Read read : reads) {
      history.onShown(read.host(), read.version(), read.values());
      if (!read.ledTerm().isEmpty()) {
        history.onLeader(read.ledTerm(), read.host());
      }
    }
  }

  private final class Ended implements EndedRequest {
    private final Event.Request request;

    Ended(Event.Request request) {
      this.request = request;
    }

    @Override
    public Optional<Duration> took() {
      boolean excused =
          request.outcome() == Event.Outcome.BROKE_OFF
              || timeline.had(
                  request.entry(), Impact.Effect.DOWN, request.beginMillis(), request.endMillis());
      return excused
          ? Optional.empty()
          : Optional.of(Duration.ofMillis(request.endMillis() - request.beginMillis()));
    }

    @Override
    public boolean isWrong() {
      return request.outcome() == Event.Outcome.WRONG;
    }

    @Override
    public boolean leftItsZone() {
      return request.model().equals(Layout.PLACED_MODEL)
          && request.holder().equals(Layout.BEHIND_NAT);
    }

    @Override
    public Optional<String> missedHolder() {
      return request.outcome() != Event.Outcome.FAILED
          ? Optional.empty()
          : holders(request).stream()
              .filter(holder -> timeline.couldServe(holder, request))
              .findFirst();
    }

    @Override
    public String toString() {
      return request.toString();
    }
  }

  private void checkRequest(Event.Request request) {
    new Ended(request).judge(DEADLINE, this::violate);
    long begin = request.beginMillis();
    long end = request.endMillis();
    if (request.outcome() == Event.Outcome.BROKE_OFF && timeline.during(begin, end).isEmpty()) {
      violate("no stream breaks without a fault", request);
    } else if (request.outcome() == Event.Outcome.BROKE_OFF
        && holders(request).stream().anyMatch(holder -> timeline.couldServe(holder, request))) {
      violate("a stream continues while an engine is in reach", request);
    }
  }

  private List<String> holders(Event.Request request) {
    return switch (request.model()) {
      case Layout.CHAT_MODEL -> Layout.ENGINE_HOSTS;
      case Layout.PINNED_MODEL -> Layout.PINNED_HOSTS;
      default ->
          Layout.HOSTS.stream()
              .filter(host -> servedFrom(request.beginMillis() - HELD_MILLIS, host))
              .filter(host -> servedFrom(request.endMillis(), host))
              .toList();
    };
  }

  /** Returns true if the host answered for the placed model in the span that begins then. */
  private boolean servedFrom(long millis, String host) {
    return requests.stream()
        .filter(other -> other.model().equals(Layout.PLACED_MODEL) && other.holder().equals(host))
        .anyMatch(
            other -> other.beginMillis() >= millis && other.endMillis() <= millis + HELD_MILLIS);
  }

  /**
   * A node whose disk failed may start again from an older copy, and then catches up. A node
   * without a vote may lack what it showed just before a crash.
   */
  private void checkPolicyDoesNotGoBack(Event.Read read) {
    String host = read.host();
    LongPredicate binds =
        millis ->
            millis < read.beginMillis()
                && !timeline.had(host, Impact.Effect.DISK, millis, read.endMillis());
    reads.stream()
        .filter(earlier -> earlier.host().equals(host) && earlier.version() > read.version())
        .filter(earlier -> binds.test(earlier.endMillis()))
        .filter(earlier ->
            earlier.votes() || !timeline.wasKilledNear(host, earlier.endMillis(), UNSAVED_MILLIS))
        .findFirst()
        .ifPresent(earlier ->
            violate(
                Invariant.MONOTONIC_POLICY.text(), describe(read) + " after " + describe(earlier)));
    writes.stream()
        .filter(write -> write.host().equals(host))
        .filter(write -> write.version() > read.version() && binds.test(write.endMillis()))
        .findFirst()
        .ifPresent(
            write -> violate("a node shows its own writes", describe(read) + " after " + write));
  }

  /**
   * A revocation is a write like any other, so this also bounds the life of a revoked key. A single
   * missing write proves nothing: the leader may have failed before it told anyone else.
   */
  private void checkPolicyArrives(Event.Read read) {
    String host = read.host();
    long now = read.beginMillis();
    List<Event.Write> overdue =
        writes.stream()
            .filter(write -> write.version() > read.version())
            .filter(write -> write.endMillis() < now - SPREAD_MILLIS)
            .filter(write -> timeline.hadPath(write.host(), host, write.endMillis(), now))
            .limit(2)
            .toList();
    if (overdue.size() == 2) {
      violate(Invariant.POLICY_ARRIVES.text(), describe(read) + " long after " + overdue);
    }
  }

  private static String describe(Event.Read read) {
    return "%s showed version %d at %d ms".formatted(read.host(), read.version(), read.endMillis());
  }

  /** A node must fail twice to count, because one failure may be a slow election. */
  private void checkWritesSucceed(List<Event.FailedWrite> failures) {
    Map<String, Event.FailedWrite> lastFailures = new HashMap<>();
    for (Event.FailedWrite failure : failures) {
      String host = failure.host();
      if (timeline.hadMajority(host, failure.beginMillis(), failure.endMillis())) {
        Event.FailedWrite last = lastFailures.put(host, failure);
        if (last != null
            && last.endMillis() < failure.beginMillis()
            && !wroteBetween(last, failure)) {
          violate("writes succeed while a majority is in reach", failure);
        }
      }
    }
  }

  private boolean wroteBetween(Event.FailedWrite first, Event.FailedWrite second) {
    return writes.stream()
        .filter(write -> write.host().equals(first.host()))
        .anyMatch(write ->
            write.endMillis() > first.endMillis() && write.endMillis() < second.endMillis());
  }

  private void checkLogs() {
    for (Event.LoggedError error : errors) {
      long millis = error.foundMillis();
      if (!error.line().contains(SLOW_STOP)
          && !timeline.had(error.host(), Impact.Effect.DISK, millis, millis)) {
        violate(Invariant.EXPLAINED_ERRORS.text(), error);
      }
    }
  }
}
