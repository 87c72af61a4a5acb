// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.diagnosis;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.v1.EndedProblem;
import io.rhizome.v1.ProblemInfo;
import io.rhizome.v1.Report;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BinaryOperator;

/**
 * Measures how long each problem of a node has held without a break, from samples on the monotonic
 * clock. A change of severity begins a new occurrence. Thread-safe.
 */
public final class ProblemTimer {
  /** A longer time between two samples counts as this much, because nobody saw what held then. */
  private static final long MAX_GAP_NANOS = TimeUnit.SECONDS.toNanos(10);

  private record Key(Problem.Key problem, Severity severity) {}

  private record Occurrence(Problem problem, long heldNanos, long seenNanos) {
    long heldMillis() {
      return TimeUnit.NANOSECONDS.toMillis(heldNanos);
    }

    ProblemInfo toMessage() {
      return problem.toMessage().toBuilder().setHeldMillis(heldMillis()).build();
    }
  }

  private Map<Key, Occurrence> open = Map.of();

  /** The longest occurrence of each problem that has ended since the last report. */
  private final Map<Key, Occurrence> ended = new HashMap<>();

  /** Takes the problems that hold now, and returns the milliseconds for which each has held. */
  public synchronized Map<Problem, Long> sample(List<Problem> problems, long nowNanos) {
    Map<Key, Occurrence> holding = new LinkedHashMap<>();
    Map<Problem, Long> heldMillis = new LinkedHashMap<>();
    for (Problem problem : problems) {
      Key key = new Key(problem.key(), problem.severity());
      Occurrence last = open.getOrDefault(key, new Occurrence(problem, 0, nowNanos));
      long gapNanos = Math.min(nowNanos - last.seenNanos(), MAX_GAP_NANOS);
      Occurrence next = new Occurrence(problem, last.heldNanos() + gapNanos, nowNanos);
      holding.put(key, next);
      heldMillis.put(problem, next.heldMillis());
    }
    open.forEach((key, last) -> {
      if (!holding.containsKey(key) && !last.problem().isSeenByAll()) {
        ended.merge(
            key, last, BinaryOperator.maxBy(Comparator.comparingLong(Occurrence::heldNanos)));
      }
    });
    open = holding;
    return heldMillis;
  }

  /**
   * Adds the problems of the last sample to a report, and those that have ended since the last
   * report. Leaves out the problems that all nodes see for themselves.
   */
  public synchronized void addToReport(Report.Builder report, long nowNanos) {
    open.values().stream()
        .filter(occurrence -> !occurrence.problem().isSeenByAll())
        .forEach(occurrence -> report.addProblems(occurrence.toMessage()));
    for (Occurrence occurrence : ended.values()) {
      report.addEndedProblems(
          EndedProblem.newBuilder()
              .setProblem(occurrence.toMessage())
              .setAgoMillis(TimeUnit.NANOSECONDS.toMillis(nowNanos - occurrence.seenNanos())));
    }
    ended.clear();
  }
}
