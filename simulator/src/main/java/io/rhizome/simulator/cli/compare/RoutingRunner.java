// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.compare;

import io.rhizome.simulator.agent.Agent;
import io.rhizome.simulator.agent.AgentRun;
import io.rhizome.simulator.data.RunTimes;
import io.rhizome.simulator.routing.PolicyRun;
import io.rhizome.simulator.routing.RequestLines;
import io.rhizome.simulator.routing.RequestObserver;
import io.rhizome.simulator.routing.RequestStatistics;
import io.rhizome.simulator.routing.RoutingMesh.RouterSource;
import io.rhizome.simulator.routing.RoutingPolicies;
import io.rhizome.simulator.routing.Trial;
import io.rhizome.simulator.scenario.RoutingScenario;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.DoubleConsumer;
import org.jspecify.annotations.Nullable;

/** Runs a scenario of kind routing with one router. */
final class RoutingRunner implements Variant.Runner {
  static final String DEFAULT_ROUTER = "hot_cold";

  private final RoutingScenario scenario;
  private final Trial trial;
  private final BiFunction<Long, RequestObserver, RequestStatistics> simulation;
  private final @Nullable Path csv;

  /**
   * Resolves the router, unless it is an agent. If {@code csv} is a directory, each run writes its
   * requests there.
   */
  RoutingRunner(
      RoutingScenario scenario,
      RunTimes runTimes,
      String router,
      Agent.@Nullable Source agent,
      @Nullable Path csv) {
    this.scenario = scenario;
    this.trial = scenario.trial(runTimes);
    this.csv = csv;
    if (agent == null) {
      RouterSource source = find(router);
      simulation = (seed, observer) -> trial.run(seed, seed, source, observer);
    } else {
      simulation =
          (seed, observer) ->
              AgentRun.execute(
                  agent,
                  seed,
                  run -> trial.run(seed, seed, run.routerSource(trial.deadlineNanos()), observer));
    }
  }

  private static RouterSource find(String router) {
    try {
      return new RoutingPolicies().find(router);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("--router: " + e.getMessage(), e);
    }
  }

  @Override
  public Variant.Result run(Variant variant, long seed, DoubleConsumer progress)
      throws IOException {
    RequestStatistics found = runTrial(variant, seed);
    PolicyRun totals = PolicyRun.of(variant.name(), seed, found);
    List<Double> percentiles =
        VariantRun.PERCENTS.stream().map(share -> found.quantileNanos(share / 100) / 1e6).toList();
    Map<Measure, Double> measures = VariantRun.measuresOf(totals);
    measures.put(Measure.PROBES, found.probesPerRequest());
    if (scenario.keys() != null) {
      measures.put(Measure.IMBALANCE, found.imbalance());
    }
    return new Variant.Result(
        new VariantRun(variant, totals, measures, percentiles, List.of()), null);
  }

  @Override
  public WarmUp warmUp() {
    return new WarmUp(Duration.ZERO, scenario.warmUp());
  }

  private RequestStatistics runTrial(Variant variant, long seed) throws IOException {
    if (csv == null) {
      return simulation.apply(seed, new RequestObserver() {});
    }
    Path path = RunFiles.csvFile(csv, scenario.name() + "-" + variant.name() + "-" + seed);
    try (BufferedWriter out = Files.newBufferedWriter(path)) {
      write(out, RequestLines.HEADER);
      RequestObserver lines = new RequestLines(trial.warmUpNanos(), line -> write(out, line));
      return simulation.apply(seed, lines);
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  private static void write(BufferedWriter out, String line) {
    try {
      out.write(line);
      out.write('\n');
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
