// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.research;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.stream.EngineReplay;
import io.rhizome.scheduler.routers.Routers;
import io.rhizome.simulator.cli.input.TraceFile;
import io.rhizome.simulator.conversation.LeastRunning;
import io.rhizome.simulator.conversation.LeastUncached;
import io.rhizome.simulator.data.RecordedRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Compares the default router for engines with simple rules, on the halves of traces that did not
 * tune it.
 */
final class RulesRow {
  private static final String DIRECTORY = "integration-tests/benchmarks/target/rules/";
  private static final String MEAN = "mean_ms";
  private static final String EQUAL = "sites: [{name: dc, nodes: 8}]";
  private static final String UNEQUAL =
      "latencies: {rtt: 1ms}, tiers: {fast: {speed: 1.4}, slow: {speed: 0.7}},"
          + " sites: [{name: a, tier: fast, nodes: 4}, {name: b, tier: slow, nodes: 4}]";

  /** The deadline is long, because the mean leaves out requests that expire. */
  private static final String SCENARIO =
      "{kind: mesh, warmUp: 10s, %s, workload: {trace: %s, warmUp: 1m, deadline: 1h}}";

  private static final Duration LIVE_WARM_UP = Duration.ofSeconds(10);
  private static final Duration LIVE_COUNTED = Duration.ofSeconds(30);

  /**
   * Three engines with the capacity of about eight, so that a short replay has many whole answers.
   */
  private static final List<Double> LIVE_SPEEDS = List.of(4.0, 4.0, 2.0);

  /** A mock engine reads a prompt in one step, and charges nothing for context. */
  private static final String LIVE_SCENARIO =
      """
      kind: mesh
      duration: %ds
      latencies: {rtt: 1ms}
      tiers: {fast: {speed: %s}, slow: {speed: %s}}
      sites: [{name: a, tier: fast, nodes: 2, users: 2}, {name: b, tier: slow}]
      models: [{name: chat, engine: {context: 0ms, chunk: 1000000}}]
      workload: {trace: %s, warmUp: %ds}
      """;

  private RulesRow() {}

  static Readings simulate(Checkout checkout, Scale scale, Path mooncake, Path azure)
      throws IOException, InterruptedException {
    Readings readings = new Readings().with("best_rule_ratio", 0).with("failed_percent", 0);
    for (String trace : List.of("mooncake", "azure")) {
      List<String> rules =
          new ArrayList<>(List.of("random", "round_robin", LeastRunning.class.getName()));
      boolean hasPrefixes = trace.equals("mooncake");
      if (hasPrefixes) {
        rules.add(LeastUncached.class.getName());
      }
      Path half =
          hasPrefixes
              ? writeSecondHalf(checkout, mooncake, "mooncake.jsonl", 0)
              : writeSecondHalf(checkout, azure, "azure.csv", 1);
      for (String engines : List.of(EQUAL, UNEQUAL)) {
        String name = trace + (engines.equals(EQUAL) ? "-equal" : "-unequal");
        Files.writeString(
            half.resolveSibling(name + ".yaml"), SCENARIO.formatted(engines, half.getFileName()));
        compare(checkout, scale, name, rules, readings);
      }
    }
    return readings;
  }

  /** One seed finds the best rule, which then meets the default router on all seeds. */
  private static void compare(
      Checkout checkout, Scale scale, String name, List<String> rules, Readings readings)
      throws IOException, InterruptedException {
    Study all = Study.run(checkout, scale.seed(), 1, arguments(name, rules));
    int best = 0;
    for (int i = 0; i < rules.size(); i++) {
      readings.with(
          name + ": " + rules.get(i).replaceFirst(".*\\.", "") + "_ms", all.mean(i, MEAN));
      best = all.mean(i, MEAN) < all.mean(best, MEAN) ? i : best;
    }
    Study paired =
        Study.run(
            checkout, scale, arguments(name, List.of(rules.get(best), Routers.ENGINE_DEFAULT)));
    double ratio = paired.mean(1, MEAN) / paired.mean(0, MEAN);
    System.out.printf("  %s: %.3f times the best rule%n", name, ratio);
    readings
        .with(name + ": best_rule_ms", paired.mean(0, MEAN))
        .with(name + ": first_finish_ms", paired.mean(1, MEAN))
        .with("best_rule_ratio", Math.max(readings.of("best_rule_ratio"), ratio))
        .with(
            "failed_percent",
            Math.max(readings.of("failed_percent"), paired.mean(1, "failed_percent")));
  }

  /** Sends the same requests to real nodes with unequal mock engines, and to simulated ones. */
  static Readings confirm(Checkout checkout, Scale scale, Path azure)
      throws IOException, InterruptedException {
    List<String> routers = List.of("round_robin", "least_request", Routers.ENGINE_DEFAULT);
    Path half = writeSecondHalf(checkout, azure, "azure.csv", 1);
    List<RecordedRequest> trace =
        TraceFile.read(half, null, Map.of(), System.out::println).contents().stream()
            .filter(request -> request.nanos() < LIVE_WARM_UP.plus(LIVE_COUNTED).toNanos())
            .toList();
    Files.writeString(
        half.resolveSibling("live.yaml"),
        LIVE_SCENARIO.formatted(
            LIVE_COUNTED.toSeconds(),
            LIVE_SPEEDS.get(0),
            LIVE_SPEEDS.get(2),
            half.getFileName(),
            LIVE_WARM_UP.toSeconds()));
    Study simulated = Study.run(checkout, scale, arguments("live", routers));
    List<Double> real = EngineReplay.measure(checkout, LIVE_SPEEDS, routers, trace, LIVE_WARM_UP);
    Readings readings = new Readings();
    for (int i = 0; i < routers.size(); i++) {
      readings
          .with(routers.get(i) + ": real_ms", real.get(i))
          .with(routers.get(i) + ": sim_ms", simulated.mean(i, MEAN));
    }
    return readings
        .with("real_ratio", real.get(2) / Math.min(real.get(0), real.get(1)))
        .with(
            "sim_ratio",
            simulated.mean(2, MEAN) / Math.min(simulated.mean(0, MEAN), simulated.mean(1, MEAN)));
  }

  private static String arguments(String scenario, List<String> routers) {
    return DIRECTORY + scenario + ".yaml --router " + String.join(" --router ", routers);
  }

  private static Path writeSecondHalf(Checkout checkout, Path trace, String name, int headerLines)
      throws IOException {
    List<String> lines = new ArrayList<>(Files.readAllLines(trace));
    lines.subList(headerLines, (headerLines + lines.size()) / 2).clear();
    return Files.write(
        Files.createDirectories(checkout.root().resolve(DIRECTORY)).resolve(name), lines);
  }
}
