// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.Median;
import io.rhizome.it.bench.Readings;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Runs the workload of a storm without any fault or restart, since a restart hides a slow leak. It
 * samples each {@link Footprint} of each node at even intervals.
 */
final class Soak {
  /** A job that expires before it has finished would count as lost. */
  private static final Duration LEAST_RETENTION = Duration.ofMinutes(15);

  private Soak() {}

  /**
   * Returns the worst node's {@link #growth} of each footprint, the peak of each {@link
   * FillingStore}, and the violations of a storm's invariants.
   *
   * @param samples a multiple of four
   */
  static Readings run(Checkout checkout, Duration length, int samples)
      throws IOException, InterruptedException {
    // In a full run, jobs begin to expire before the quarter that is the reference.
    Duration jobRetention = Collections.max(List.of(length.dividedBy(4), LEAST_RETENTION));
    return Trial.run(
        checkout,
        "soak",
        StormMesh.Purpose.SOAK,
        jobRetention,
        (mesh, workload, history) -> {
          workload.startRolloutAfter(Duration.ZERO);
          return sample(mesh, history, length.dividedBy(samples), samples);
        });
  }

  /** The samples of one footprint at one node. */
  private record Series(Footprint footprint, String host, List<Double> values) {}

  private static Readings sample(StormMesh mesh, History history, Duration interval, int count)
      throws IOException, InterruptedException {
    List<Series> all = new ArrayList<>();
    for (String host : Layout.HOSTS) {
      for (Footprint footprint : Footprint.values()) {
        all.add(new Series(footprint, host, new ArrayList<>()));
      }
    }
    Map<String, Double> peaksMb = new TreeMap<>();
    long beginMillis = history.nowMillis();
    for (int i = 1; i <= count; i++) {
      Thread.sleep(Math.max(0, beginMillis + i * interval.toMillis() - history.nowMillis()));
      Map<String, Long> sums = new TreeMap<>();
      for (Series series : all) {
        double value = series.footprint().measure(mesh.node(series.host()).process());
        series.values().add(value);
        history.note("%s of %s: %.2f".formatted(series.footprint().label(), series.host(), value));
        sums.merge(series.footprint().label(), Math.round(value), Long::sum);
      }
      sampleStores(mesh, history, peaksMb);
      history.announce("all nodes together: " + sums);
    }
    Readings readings = summarize(all);
    peaksMb.forEach(readings::with);
    return readings;
  }

  private static void sampleStores(StormMesh mesh, History history, Map<String, Double> peaksMb)
      throws IOException, InterruptedException {
    for (String host : Layout.HOSTS) {
      for (FillingStore store : FillingStore.values()) {
        double mb = store.measureMb(mesh.node(host).process().directory());
        history.note("%s of %s: %.2f".formatted(store.label(), host, mb));
        peaksMb.merge(store.label(), mb, Math::max);
      }
    }
  }

  private static Readings summarize(List<Series> all) {
    Readings readings = new Readings();
    for (Footprint footprint : Footprint.values()) {
      Series worst =
          all.stream()
              .filter(series -> series.footprint() == footprint)
              .max(Comparator.comparingDouble(series -> growth(series.values())))
              .orElseThrow();
      readings
          .with(footprint.label() + "_ratio", growth(worst.values()))
          .with(footprint.label() + "_at_end", medianOfQuarter(worst.values(), 4));
    }
    return readings;
  }

  /**
   * Returns the median of the last quarter over that of the second. The first quarter is the
   * warm-up. A steady leak from zero gives 2.3.
   */
  static double growth(List<Double> values) {
    return medianOfQuarter(values, 4) / medianOfQuarter(values, 2);
  }

  private static double medianOfQuarter(List<Double> values, int quarter) {
    int size = values.size() / 4;
    List<Double> part = values.subList((quarter - 1) * size, quarter * size);
    return Median.of(part.stream().mapToDouble(Double::doubleValue).toArray());
  }
}
