// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.detection;

import io.rhizome.it.bench.detection.GossipProcess.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.function.ToDoubleFunction;

/**
 * The detection times of one outage, in seconds from its start. An event that did not occur during
 * the outage counts as {@link PlannedOutage#LENGTH}. The observers are the nodes that ran
 * throughout the outage and for {@link PlannedOutage#RETURN} before it.
 *
 * @param firstSuspected the time until the first observer suspected the victim
 * @param allSuspected the time until every observer suspected the victim or declared it dead
 * @param firstDead the time until the first observer declared it dead
 * @param allDead the time until every observer declared it dead
 * @param missedBy the observers that did not declare it dead
 */
record Detection(
    double firstSuspected,
    double allSuspected,
    double firstDead,
    double allDead,
    List<Integer> missedBy) {
  private static final double LIMIT_SECONDS = PlannedOutage.LENGTH.toNanos() / 1e9;

  /** The time after an outage in which a report of its death is late, but not false. */
  private static final Duration GRACE = Duration.ofSeconds(12);

  static Detection of(
      PlannedOutage outage,
      int nodes,
      List<PlannedOutage> schedule,
      Collection<StatusObservation> observations) {
    double[] suspected = new double[nodes + 1];
    double[] dead = new double[nodes + 1];
    Arrays.fill(suspected, LIMIT_SECONDS);
    Arrays.fill(dead, LIMIT_SECONDS);
    for (StatusObservation observation : observations) {
      double seconds = (observation.atNanos() - outage.atNanos()) / 1e9;
      boolean inTime = seconds >= 0 && seconds < LIMIT_SECONDS;
      if (inTime && observation.subject() == outage.victim() && observation.kind() != Kind.JOINED) {
        double[] first = observation.kind() == Kind.DIED ? dead : suspected;
        first[observation.observer()] = Math.min(first[observation.observer()], seconds);
      }
    }
    List<Integer> survivors = new ArrayList<>();
    for (int node = 1; node <= nodes; node++) {
      if (ranThroughout(node, outage, schedule)) {
        survivors.add(node);
        suspected[node] = Math.min(suspected[node], dead[node]);
      }
    }
    double[] suspicions =
        survivors.stream().mapToDouble(node -> suspected[node]).sorted().toArray();
    double[] deaths = survivors.stream().mapToDouble(node -> dead[node]).sorted().toArray();
    int last = survivors.size() - 1;
    List<Integer> missedBy =
        survivors.stream().filter(node -> dead[node] == LIMIT_SECONDS).toList();
    return new Detection(suspicions[0], suspicions[last], deaths[0], deaths[last], missedBy);
  }

  /** Returns the nearest-rank quantile, or NaN if the outage ended before that event. */
  static double quantile(List<Detection> of, ToDoubleFunction<Detection> value, double share) {
    double[] sorted = of.stream().mapToDouble(value).sorted().toArray();
    double seconds = sorted[(int) Math.ceil(share * sorted.length) - 1];
    return seconds < LIMIT_SECONDS ? seconds : Double.NaN;
  }

  private static boolean ranThroughout(
      int node, PlannedOutage during, List<PlannedOutage> schedule) {
    return schedule.stream()
        .noneMatch(
            other ->
                other.victim() == node
                    && other.atNanos() < during.endNanos()
                    && other.endNanos() + PlannedOutage.RETURN.toNanos() > during.atNanos());
  }

  /** Counts the observations that declared a running node dead. */
  static long falseDeaths(
      List<PlannedOutage> schedule, Collection<StatusObservation> observations) {
    return observations.stream()
        .filter(observation -> observation.kind() == Kind.DIED && observation.atNanos() >= 0)
        .filter(
            observation ->
                schedule.stream()
                    .noneMatch(
                        outage ->
                            outage.victim() == observation.subject()
                                && observation.atNanos() >= outage.atNanos()
                                && observation.atNanos() < outage.endNanos() + GRACE.toNanos()))
        .count();
  }
}
