// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.rollups;

import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.node.protocol.reports.App;
import io.rhizome.node.protocol.reports.OpenMinute;
import io.rhizome.node.protocol.reports.ReportSum;
import io.rhizome.v1.Report;
import io.rhizome.v1.ReportQuery;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** Measures the accuracy and the traffic of roll-ups. Each result depends only on the arguments. */
public final class RollupExperiments {
  private static final Duration WARM_UP = Duration.ofSeconds(90);

  /** The time after the end of a minute by which it has reached its region. */
  private static final Duration ARRIVAL = Duration.ofSeconds(30);

  private static final int SITES_PER_REGION = 25;
  private static final int MODELS = 5;

  /** The requests for each model at each site, which its nodes share: twenty a second. */
  private static final int REQUESTS_PER_MINUTE = 1_200;

  private RollupExperiments() {}

  /**
   * Telemetry's IP bytes a second, in a mesh whose nodes are all busy.
   *
   * @param perNode all bytes, divided by the nodes
   * @param acrossSite the median of the bytes that cross the border of a site
   */
  public record RollupTraffic(double perNode, double acrossSite) {}

  /** Returns the relative error of the 99th percentile of a region with unequal sites. */
  public static double p99Error(long seed, int sites, int nodesPerSite) {
    RollupSimulation mesh = mesh(seed, sites, nodesPerSite);
    Random random = new Random(seed);
    LongStream.Builder exact = LongStream.builder();
    mesh.setLoad((node, minute) ->
        addRequests(
            node, nodesPerSite, minute, random, node.region().equals("r0") ? exact : nanos -> {}));
    mesh.run(Duration.ofMinutes(5).plus(ARRIVAL));
    Report total = mesh.read("s0-1", ReportQuery.newBuilder().setRegion("r0").build()).getTotal();
    long[] sorted = exact.build().sorted().toArray();
    double p99Micros = sorted[(int) Math.ceil(0.99 * sorted.length) - 1] / 1e3;
    return Math.abs(ReportSum.allModels(total).getLatency().getP99Micros() - p99Micros) / p99Micros;
  }

  /** Measures whole minutes of a mesh with regions of 25 sites. Throws if a report is missing. */
  public static RollupTraffic traffic(long seed, int sites, int nodesPerSite, int minutes) {
    RollupSimulation mesh = mesh(seed, sites, nodesPerSite);
    Random random = new Random(seed);
    ReportOwners owners = mesh.ownersAt("s0-1");
    mesh.setLoad((node, minute) -> {
      addRequests(node, nodesPerSite, minute, random, nanos -> {});
      owners.sitesIn(node.region()).stream()
          .filter(site -> !site.equals(node.site()))
          .limit(8)
          .forEach(site -> minute.addAttempt(owners.nodesAt(site).get(0).id()));
    });
    mesh.run(WARM_UP);
    long before = mesh.bytes();
    List<Long> sitesBefore =
        IntStream.range(0, sites).mapToObj(site -> mesh.bytesAcross("s" + site)).toList();
    mesh.run(Duration.ofMinutes(minutes));
    var missing = mesh.read("s0-1", ReportQuery.getDefaultInstance()).getMissingList();
    if (!missing.isEmpty()) {
      throw new IllegalStateException(
          "reports are missing with seed " + seed + ": " + missing.get(0));
    }
    long[] across =
        IntStream.range(0, sites)
            .mapToLong(site -> mesh.bytesAcross("s" + site) - sitesBefore.get(site))
            .sorted()
            .toArray();
    double seconds = 60.0 * minutes;
    return new RollupTraffic(
        (mesh.bytes() - before) / seconds / sites / nodesPerSite, across[sites / 2] / seconds);
  }

  /**
   * Returns the IP bytes a second of an idle site of two nodes behind a priced link, over an hour.
   */
  public static double idleBytesPerSecond(long seed) {
    RollupSimulation mesh = mesh(seed, 3, 3);
    mesh.addNodes("ship", "r0", 2);
    mesh.setPriced("ship");
    mesh.run(Duration.ofHours(1));
    return mesh.bytesAcross("ship") / 3_600.0;
  }

  private static RollupSimulation mesh(long seed, int sites, int nodesPerSite) {
    RollupSimulation mesh = new RollupSimulation(seed);
    for (int site = 0; site < sites; site++) {
      mesh.addNodes("s" + site, "r" + site / SITES_PER_REGION, nodesPerSite);
    }
    return mesh;
  }

  /**
   * Durations are log-normal around 5 to 40 ms by site, and one in fifty takes 20 times as long.
   */
  private static void addRequests(
      ReportingNode node, int nodesAtSite, OpenMinute minute, Random random, LongConsumer exact) {
    double medianNanos = 5e6 * (1 + Math.floorMod(node.site().hashCode(), 8));
    for (int model = 0; model < MODELS; model++) {
      String name = "model-" + model;
      for (int i = 0; i < REQUESTS_PER_MINUTE / nodesAtSite; i++) {
        long nanos =
            (long)
                (medianNanos
                    * Math.exp(0.5 * random.nextGaussian())
                    * (random.nextInt(50) == 0 ? 20 : 1));
        minute.add(new OpenMinute.Ended(new App("", App.NO_KEY, ""), name, "", nanos));
        exact.accept(nanos);
      }
      minute.add(new OpenMinute.Ended(new App("", App.NO_KEY, ""), name, "overloaded", 0));
    }
  }
}
