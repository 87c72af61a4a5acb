// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.research;

import io.rhizome.it.bench.Readings;
import io.rhizome.simulator.data.RunTimes;
import io.rhizome.simulator.graph.Graph;
import io.rhizome.simulator.graph.Link;
import io.rhizome.simulator.mesh.LinkTotal;
import io.rhizome.simulator.mesh.MeshResult;
import io.rhizome.simulator.mesh.MeshWorld;
import io.rhizome.simulator.mesh.RequestResult;
import io.rhizome.simulator.scenario.MeshScenario;
import io.rhizome.simulator.scenario.ModelSetup;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Judges the requests of a run by its graph, with a search of its own. All links must have the same
 * delay, and each model one holder. The search ignores the timeline.
 */
final class GraphReadings {
  private static final long SECOND = 1_000_000_000L;
  private static final int MAX_LINKS = 8;
  private static final int DEADLINE_SECONDS = 10;

  private final Graph graph;

  /** The links from each site to a holder; more than {@link #MAX_LINKS} if it is out of reach. */
  private final Map<Moment, int[]> distances = new HashMap<>();

  private record Moment(String holder, long second) {}

  private GraphReadings(Graph graph) {
    this.graph = graph;
  }

  static Readings of(MeshWorld world, long seed, MeshResult result) {
    List<RequestResult> answered =
        result.requests().stream().filter(RequestResult::isAnswered).toList();
    Readings readings =
        new Readings()
            .with("requests", result.requests().size())
            .with("failed", result.requests().size() - answered.size());
    if (world.scenario().timeline().isEmpty()) {
      new GraphReadings(world.graph(seed)).compareWithBestWays(world.scenario(), result, readings);
      double controlBytes = result.links().stream().mapToLong(LinkTotal::controlBytes).sum();
      readings.with(
          "control_kb_per_node_s",
          controlBytes / 1e3 / world.layout().machines().size() / world.duration().toSeconds());
      return readings.with("p50_ms", result.millis(RequestResult::latencyNanos, 0.5));
    }
    long faultNanos = world.scenario().timeline().get(0).at().toNanos();
    long[] ends =
        answered.stream()
            .mapToLong(each -> each.arrivedNanos() + each.latencyNanos())
            .sorted()
            .toArray();
    return readings
        .with(
            "before_p50_ms",
            median(
                answered.stream()
                    .filter(each -> each.arrivedNanos() < faultNanos)
                    .map(each -> each.latencyNanos() / 1e6)))
        .with(
            "after_p50_ms",
            median(
                answered.stream()
                    .filter(each -> each.arrivedNanos() > faultNanos)
                    .map(each -> each.latencyNanos() / 1e6)))
        .with(
            "gap_s",
            IntStream.range(1, ends.length)
                .mapToDouble(i -> (ends[i] - ends[i - 1]) / 1e9)
                .max()
                .orElse(Double.NaN));
  }

  private void compareWithBestWays(MeshScenario scenario, MeshResult result, Readings readings) {
    int inReach = 0;
    DoubleSummaryStatistics stretches = new DoubleSummaryStatistics();
    List<Double> timeRatios = new ArrayList<>();
    for (RequestResult request : result.requests()) {
      ModelSetup model =
          scenario.models().stream()
              .filter(each -> each.name().equals(request.model()))
              .findFirst()
              .orElseThrow();
      int entry = graph.names().indexOf(request.entrySite());
      int[] links =
          IntStream.rangeClosed(0, DEADLINE_SECONDS)
              .mapToObj(later ->
                  new Moment(model.holders().get(0), request.arrivedNanos() / SECOND + later))
              .mapToInt(moment -> distances.computeIfAbsent(moment, this::search)[entry])
              .toArray();
      if (links[0] == 0 || Arrays.stream(links).anyMatch(count -> count > MAX_LINKS)) {
        continue;
      }
      inReach++;
      if (request.isAnswered()) {
        stretches.accept((request.relays().size() + 1.0) / links[0]);
        long bestNanos =
            links[0] * scenario.latencies().rtt().toNanos()
                + model.serviceNanos(RunTimes.EXPONENTIAL);
        timeRatios.add((double) request.latencyNanos() / bestNanos);
      } else {
        String cause =
            "%s_at_%d_links".formatted(request.outcome().name().toLowerCase(Locale.ROOT), links[0]);
        readings.values().merge(cause, 1.0, Double::sum);
      }
    }
    readings
        .with("in_reach", inReach)
        .with("delivered", (double) stretches.getCount() / inReach)
        .with("stretch", stretches.getAverage())
        .with("time_ratio", median(timeRatios.stream()));
  }

  private int[] search(Moment moment) {
    List<Link> current =
        graph.links().stream().filter(link -> link.existsAt(moment.second() * SECOND)).toList();
    int[] links = new int[graph.names().size()];
    Arrays.fill(links, MAX_LINKS + 1);
    links[graph.names().indexOf(moment.holder())] = 0;
    for (int round = 0; round < MAX_LINKS; round++) {
      for (Link link : current) {
        links[link.one()] = Math.min(links[link.one()], links[link.other()] + 1);
        links[link.other()] = Math.min(links[link.other()], links[link.one()] + 1);
      }
    }
    return links;
  }

  private static double median(Stream<Double> values) {
    List<Double> sorted = values.sorted().toList();
    return sorted.isEmpty() ? Double.NaN : sorted.get(sorted.size() / 2);
  }
}
