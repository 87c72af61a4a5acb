// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.diagnosis;

import io.rhizome.node.base.problem.Problem;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Adds firing alerts to the problems of the mesh. */
final class AlertProblems {
  /** The alerts of other kinds stand for a problem, and outlast it by some seconds. */
  private static final Set<String> ONLY_IN_ALERTS = Set.of("latency", "errors", "event");

  private AlertProblems() {}

  /** Returns each problem once, with its highest severity, the most severe first. */
  static List<Problem> merge(List<Problem> problems, List<Problem> firing) {
    Map<Problem.Key, Problem> worst = new LinkedHashMap<>();
    firing.forEach(alert -> worst.merge(alert.key(), alert, AlertProblems::worse));
    return Stream.concat(
            problems.stream()
                .map(problem ->
                    problem.withSeverity(
                        worse(problem, worst.getOrDefault(problem.key(), problem)).severity())),
            worst.values().stream().filter(alert -> ONLY_IN_ALERTS.contains(alert.kind())))
        .sorted(Comparator.comparing(Problem::severity).reversed())
        .toList();
  }

  private static Problem worse(Problem some, Problem other) {
    return other.severity().compareTo(some.severity()) > 0 ? other : some;
  }
}
