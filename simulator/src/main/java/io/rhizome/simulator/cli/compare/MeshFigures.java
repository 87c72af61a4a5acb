// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.compare;

import io.rhizome.simulator.mesh.MeshResult;
import io.rhizome.simulator.mesh.RequestResult;
import io.rhizome.simulator.routing.PolicyRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/** Reduces the requests of a mesh run to figures. Latencies are those of the answered requests. */
final class MeshFigures {
  /** The points of a plot over time. */
  private static final int PERIODS = 60;

  /** The 64-bit prime of the FNV hash. */
  private static final long HASH_FACTOR = 0x100000001b3L;

  private MeshFigures() {}

  static VariantRun of(Variant variant, long seed, MeshResult result, Duration duration) {
    List<RequestResult> answered =
        result.requests().stream().filter(RequestResult::isAnswered).toList();
    PolicyRun totals =
        new PolicyRun(
            variant.name(),
            seed,
            result.requests().size(),
            result.requests().size() - answered.size(),
            mean(answered, request -> request.latencyNanos() / 1e6),
            result.millis(RequestResult::latencyNanos, 0.5),
            result.millis(RequestResult::latencyNanos, 0.99),
            hash(result));
    Map<Measure, Double> measures = VariantRun.measuresOf(totals);
    MeshResult prompts =
        MeshResult.of(answered.stream().filter(each -> each.inputTokens() > 0).toList());
    if (!prompts.requests().isEmpty()) {
      measures.put(Measure.FIRST_TOKEN_P50, prompts.millis(RequestResult::firstTokenNanos, 0.5));
      measures.put(Measure.FIRST_TOKEN_P99, prompts.millis(RequestResult::firstTokenNanos, 0.99));
      measures.put(
          Measure.CACHED,
          100
              * mean(prompts.requests(), RequestResult::cachedTokens)
              / mean(prompts.requests(), RequestResult::inputTokens));
    }
    measures.put(Measure.HOPS, mean(answered, RequestResult::hops));
    measures.put(Measure.LINKS, mean(answered, RequestResult::links));
    measures.put(Measure.TRAFFIC, result.bytes() / 1e6);
    measures.put(Measure.COST, result.cost());
    List<Double> percentiles =
        VariantRun.PERCENTS.stream()
            .map(percent -> result.millis(RequestResult::latencyNanos, percent / 100))
            .toList();
    return new VariantRun(variant, totals, measures, percentiles, course(result, duration));
  }

  private static double mean(List<RequestResult> requests, ToDoubleFunction<RequestResult> value) {
    return requests.stream().mapToDouble(value).average().orElse(Double.NaN);
  }

  private static List<VariantRun.Period> course(MeshResult result, Duration duration) {
    long periodNanos = duration.toNanos() / PERIODS + 1;
    Map<Long, List<RequestResult>> byPeriod =
        result.requests().stream()
            .collect(
                Collectors.groupingBy(
                    request -> request.arrivedNanos() / periodNanos,
                    TreeMap::new,
                    Collectors.toList()));
    long sampleNanos = result.history().periodNanos();
    Map<Long, Integer> queued = new TreeMap<>();
    result
        .history()
        .queues()
        .forEach(queue -> queued.merge(queue.nanos() / sampleNanos, queue.length(), Integer::sum));
    List<VariantRun.Period> course = new ArrayList<>();
    for (long i = 0; i < PERIODS; i++) {
      MeshResult period = MeshResult.of(byPeriod.getOrDefault(i, List.of()));
      course.add(
          new VariantRun.Period(
              (i + 0.5) * periodNanos / 1e9,
              100 * period.answeredShare(request -> true),
              period.millis(RequestResult::latencyNanos, 0.5),
              queued.getOrDefault(Math.round((i + 0.5) * periodNanos / sampleNanos), 0)));
    }
    return course;
  }

  private static long hash(MeshResult result) {
    long hash = result.bytes();
    for (RequestResult request : result.requests()) {
      hash = (hash ^ request.arrivedNanos()) * HASH_FACTOR;
      hash = (hash ^ request.latencyNanos()) * HASH_FACTOR;
      hash = (hash ^ request.node().hashCode()) * HASH_FACTOR;
      hash = (hash ^ request.outcome().name().hashCode()) * HASH_FACTOR;
    }
    return hash;
  }
}
