// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.telemetry;

import io.rhizome.node.observability.reports.Minutes;
import io.rhizome.node.observability.reports.drift.DriftDetector;
import io.rhizome.node.observability.reports.drift.FeatureSums;
import io.rhizome.node.observability.reports.drift.SampleOutbox;
import io.rhizome.node.observability.reports.drift.SiteDrift;
import io.rhizome.v1.DriftStatus;
import io.rhizome.v1.DriftSubject;
import io.rhizome.v1.Report;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/** A site of three nodes in virtual time, whose reports carry samples to the site's detectors. */
final class DriftSimulation {
  /** The features of a request. Besides the normal one, they are those that upset simple tests. */
  private static final Map<String, ToDoubleFunction<Random>> FEATURES =
      new TreeMap<>(
          Map.<String, ToDoubleFunction<Random>>of(
              "normal", random -> 293 + random.nextGaussian(),
              "uniform", random -> Math.sqrt(12) * random.nextDouble(),
              "exponential", Random::nextExponential,
              "log-normal", random -> Math.exp(2 * random.nextGaussian()),
              "Cauchy", random -> random.nextGaussian() / Math.abs(random.nextGaussian()),
              "rare", random -> random.nextInt(200) == 0 ? 50 : 0,
              "constant", random -> 0.1));

  /** The features whose standard deviation is 1. */
  private static final List<String> SHIFTABLE = List.of("normal", "uniform", "exponential");

  private static final DriftSubject SUBJECT =
      DriftSubject.newBuilder().setModel("m").setVersion(1).build();
  private static final int MAX_REQUESTS_TO_ALERT = 5_000;

  /**
   * A problem takes this long to become an alert: the next report, its way, and the rule's wait.
   */
  private static final int ALERT_MINUTES = 2;

  private final List<SampleOutbox> nodes = Stream.generate(SampleOutbox::new).limit(3).toList();
  private final SiteDrift site = new SiteDrift("s");
  private final Random random;
  private final int requestsPerMinute;
  private String shifted = "";
  private long minute;

  /** The seed also chooses the size of the site: 1, 6, 20 or 60 requests a minute. */
  private DriftSimulation(long seed) {
    random = new Random(new SplittableRandom(seed).nextLong());
    requestsPerMinute = List.of(1, 6, 20, 60).get(Math.floorMod(seed, 4));
  }

  /**
   * Returns the requests from a shift to its alert; NaN if none came or it names another feature.
   */
  static double requestsToAlert(long seed) {
    DriftSimulation simulation = new DriftSimulation(seed);
    if (simulation.countAlerts(1_000 + simulation.random.nextInt(1_000)) > 0) {
      return Double.NaN;
    }
    simulation.shifted = SHIFTABLE.get(Math.floorMod(seed, SHIFTABLE.size()));
    for (int minutes = 1;
        minutes * simulation.requestsPerMinute < MAX_REQUESTS_TO_ALERT;
        minutes++) {
      Optional<DriftStatus> drift = simulation.runMinute();
      if (drift.isPresent()) {
        return drift.get().getFeatures(0).getName().equals(simulation.shifted)
            ? (minutes + ALERT_MINUTES) * simulation.requestsPerMinute
            : Double.NaN;
      }
    }
    return Double.NaN;
  }

  /** Returns the alerts in that many requests without a shift. */
  static int falseAlerts(long seed, int requests) {
    return new DriftSimulation(seed).countAlerts(requests);
  }

  private int countAlerts(int requests) {
    int alerts = 0;
    boolean drifted = false;
    for (int sent = 0; sent < requests; sent += requestsPerMinute) {
      boolean drifts = runMinute().isPresent();
      alerts += drifts && !drifted ? 1 : 0;
      drifted = drifts;
    }
    return alerts;
  }

  /** Returns the status if it is drift. */
  private Optional<DriftStatus> runMinute() {
    for (int i = 0; i < requestsPerMinute; i++) {
      FeatureSums sums =
          nodes
              .get(random.nextInt(nodes.size()))
              .addRequest(SUBJECT, false, minute * Minutes.MILLIS);
      FEATURES.forEach((name, value) ->
          sums.addNumber(name, value.applyAsDouble(random) + (name.equals(shifted) ? 1 : 0)));
      sums.addLabel("label", (long) (2 * random.nextExponential()), "");
    }
    site.onReports(
        nodes.stream()
            .map(node ->
                Report.newBuilder().setMinute(minute).addAllDriftSamples(node.take()).build())
            .toList(),
        (minute + 1) * Minutes.MILLIS);
    return site.statuses(++minute * Minutes.MILLIS).stream()
        .filter(status -> status.getState().equals(DriftDetector.DRIFTING))
        .findFirst();
  }
}
