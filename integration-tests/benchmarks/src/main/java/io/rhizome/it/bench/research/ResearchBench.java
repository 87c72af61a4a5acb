// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.research;

import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.RowBenchmark;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.routing.LiveRow;
import io.rhizome.it.wan.WanBed;
import io.rhizome.simulator.cli.input.PlaceFile;
import io.rhizome.simulator.cli.input.PlaceFile.Place;
import io.rhizome.simulator.data.Position;
import io.rhizome.simulator.experiment.plan.PlanGapExperiment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Checks mesh scenarios and site choice, and answers two questions with them. */
public final class ResearchBench extends RowBenchmark {
  static final List<String> TOPOLOGIES = List.of("hub", "hierarchy", "mesh");

  private static final String LINE =
      "hub mesh --set timeline=[] --set duration=1m --set models.detector.service=150ms --set workload.rate=40 --sweep tiers.hub.speed=1,2,5,10";
  private static final String PROXY =
      "proxy --sweep latencies.scale=0.02,0.2,1 --sweep workload.via=virginia-1,''";

  /** Mitzenmacher's limit for many servers: the sum of 0.9^(2^i - 2) run times of 100 ms. */
  private static final double TWO_CHOICES_MILLIS = 261.4;

  private static final String C3 =
      "replica-groups --router least_request:choice_count=3 --router c3:clients=150 --set requests=70000";

  /**
   * The latencies of C3 over those of least outstanding requests in absim, the simulator of C3's
   * authors. The README of this module describes that run.
   */
  private static final double ABSIM_MEAN_RATIO = 0.792;

  private static final double ABSIM_P99_RATIO = 0.931;

  private static final int PLAN_CASES = 200;
  private static final int CANDIDATES = 200;

  private static final String TRACE =
      "{kind: mesh, sites: [a, b, c, d], tiers: {edge: {nodes: 2}}, workload: {trace: '%s'}}";
  private static final String MATRIX =
      """
      kind: mesh
      duration: 1m
      latencies: '%s'
      workload: {rate: 50}
      policy: |
        {kind: Placement, name: model, spec: {model: model, replicas: {min: 10, max: 10}}}
      """;

  /** The file of each row that needs one, if it was given. */
  private final Map<String, @Nullable Path> files = new TreeMap<>();

  /** Creates the benchmark. A row whose file is null is skipped. */
  public ResearchBench(
      Scale scale,
      @Nullable Path trace,
      @Nullable Path azure,
      @Nullable Path matrix,
      @Nullable Path cities) {
    super(scale);
    files.put("trace", trace);
    files.put("azure", azure);
    files.put("matrix", matrix);
    files.put("cities", cities);
  }

  @Override
  public String name() {
    return "research";
  }

  @Override
  public List<String> method() {
    return """
    bed: six real nodes in sites 10, 40 and 120 ms from the core, at 20 Mbit/s, and the same as a
      scenario. A trace of 15 requests of 10 KB a second runs for 60 s on one holder in a. Site c
      fetches 20 MB, and b is cut for 15 s. latency_err is the worst error of a site's median, as a
      share of at least 133 ms; bytes_err is the worst error of an uplink, both directions together.
      The nodes then apply the documents of hub, hierarchy and mesh.
    topologies, line, proxy, choices, prequal, c3, keys: one `rhizome sim run` each, with ten seeds.
    The row prints its command. A reading is a mean, and _half is half of its 95% interval.
    choices_err is the error of two_choices on the scenario supermarket against 2.614 run times.
    c3_err is the worse error of the mean and the 99th percentile of c3, each over that of
      least_request, against the same ratios in the simulator of C3's authors.
    rules: the second halves of --trace and --azure, on eight equal and eight unequal engines. One
      seed finds the best simple rule. best_rule_ratio is the mean time to a whole answer with
      first_finish over that with this rule, on ten paired seeds, in the worst scenario.
    rules_live: 40 s of that half of --azure on three real nodes with unequal mock engines, and as
      a scenario. The ratios are those of first_finish to the better of round_robin and least_request.
    live_short: the row live of the benchmark routing, with runs of 20 ms on six nodes of one worker.
    engine: llama.cpp with SmolLM2 135M on one thread is recorded and fitted at 1 and 4 streams.
    engine_err is the worse error of the median time for an answer at 2 and 8 streams.
    cost: two minutes and 12,000 requests with a node at each place of --matrix, with this
    build and with release 0.6. Memory is the peak resident size.
    plan: the worst gap between site choice and exhaustive search on 200 generated cases.
    cities: plan sites for all places of --cities and its 200 largest as candidates, for 20 sites.
    trace: the file of --trace on 8 engines at four sites, in the default heap of the simulator.
    matrix: one minute with a node at each place of --matrix, 10 placed copies and 50 requests a
      second, in that heap.
    """
        .lines()
        .toList();
  }

  @Override
  public List<String> rows() {
    return List.of(
        "bed",
        "topologies",
        "line",
        "proxy",
        "choices",
        "prequal",
        "c3",
        "keys",
        "rules",
        "rules_live",
        "live_short",
        "engine",
        "plan",
        "cities",
        "trace",
        "matrix",
        "cost");
  }

  @Override
  public void run(Checkout checkout, List<String> rows, Findings findings)
      throws IOException, InterruptedException {
    for (String row : rows) {
      System.out.println(row + ":");
      Optional<String> missing =
          switch (row) {
            case "bed" -> WanBed.missing();
            case "engine" -> EngineRow.missing();
            case "rules" -> missingFile("trace").or(() -> missingFile("azure"));
            case "rules_live" -> missingFile("azure");
            case "cost" -> missingFile("matrix");
            default -> missingFile(row);
          };
      if (missing.isPresent()) {
        System.out.println("  skipped: " + missing.get());
        findings.skip(row, missing.get());
        continue;
      }
      try {
        Readings readings = measure(checkout, row);
        print(readings.values());
        findings.add(row, readings.values());
      } catch (IOException | RuntimeException e) {
        System.out.println("  aborted: " + e);
      }
    }
  }

  private Optional<String> missingFile(String row) {
    return files.containsKey(row) && files.get(row) == null
        ? Optional.of("needs --" + row + " FILE")
        : Optional.empty();
  }

  private Readings measure(Checkout checkout, String row) throws IOException, InterruptedException {
    return switch (row) {
      case "bed" -> BedReplay.measure(checkout, scale.seed());
      case "topologies" -> topologies(checkout);
      case "line" -> Study.run(checkout, scale, LINE).readings("mean_ms", "p50_ms", "p99_ms");
      case "proxy" ->
          Study.run(checkout, scale, PROXY).readings("first_token_p50_ms", "first_token_p99_ms");
      case "choices" -> choices(checkout);
      case "prequal" ->
          Study.run(
                  checkout,
                  scale,
                  "antagonists --router prequal --router c3 --router hot_cold --set requests=10000")
              .readings("p99_ms");
      case "c3" -> c3(checkout);
      case "keys" ->
          Study.run(
                  checkout,
                  scale,
                  "hot-keys --router ring_hash --set requests=5000 --sweep loadBoard=true,false")
              .readings("imbalance");
      case "engine" -> EngineRow.measure(checkout, scale);
      case "cost" -> CostRow.measure(checkout, file("matrix"));
      case "rules" -> RulesRow.simulate(checkout, scale, file("trace"), file("azure"));
      case "rules_live" -> RulesRow.confirm(checkout, scale, file("azure"));
      case "live_short" -> {
        Readings readings = new Readings();
        LiveRow.runShort(checkout, scale).forEach(readings::with);
        yield readings;
      }
      case "plan" -> planGap();
      case "cities" -> cities(checkout, file(row));
      default -> {
        String scenario =
            row.equals("trace") ? TRACE.formatted(file(row)) : MATRIX.formatted(file(row));
        yield ScenarioProcess.run(checkout, scale.seed(), List.of(scenario)).get(0);
      }
    };
  }

  private Path file(String row) {
    return Objects.requireNonNull(files.get(row)).toAbsolutePath();
  }

  private Readings topologies(Checkout checkout) throws IOException, InterruptedException {
    Study study = Study.run(checkout, scale, String.join(" ", TOPOLOGIES));
    return study
        .readings("p50_ms", "p99_ms", "failed_percent", "between_sites_mb", "cost")
        .with("hub_p99_ratio", study.mean(0, "p99_ms") / study.mean(2, "p99_ms"))
        .with("hierarchy_p99_ratio", study.mean(1, "p99_ms") / study.mean(2, "p99_ms"));
  }

  private Readings choices(Checkout checkout) throws IOException, InterruptedException {
    Study study =
        Study.run(checkout, scale, "supermarket --router two_choices --set requests=60000");
    return study
        .readings("mean_ms")
        .with("err", Math.abs(study.mean(0, "mean_ms") / TWO_CHOICES_MILLIS - 1));
  }

  private Readings c3(Checkout checkout) throws IOException, InterruptedException {
    Study study = Study.run(checkout, scale, C3);
    double mean = study.mean(1, "mean_ms") / study.mean(0, "mean_ms");
    double p99 = study.mean(1, "p99_ms") / study.mean(0, "p99_ms");
    return study
        .readings("mean_ms", "p99_ms")
        .with("mean_ratio", mean)
        .with("p99_ratio", p99)
        .with(
            "err",
            Math.max(Math.abs(mean / ABSIM_MEAN_RATIO - 1), Math.abs(p99 / ABSIM_P99_RATIO - 1)));
  }

  private static Readings planGap() {
    double worst =
        LongStream.rangeClosed(1, PLAN_CASES)
            .mapToDouble(PlanGapExperiment::gap)
            .max()
            .orElseThrow();
    return new Readings().with("gap", worst);
  }

  private static Readings cities(Checkout checkout, Path cities)
      throws IOException, InterruptedException {
    List<Place> places =
        PlaceFile.demand(cities, null, System.out::println).tell(System.out::println);
    Path candidates = Files.createTempFile("candidates", ".csv");
    try {
      Files.writeString(
          candidates,
          places.stream()
              .sorted(Comparator.comparingDouble(Place::amount).reversed())
              .limit(CANDIDATES)
              .map(ResearchBench::candidateLine)
              .collect(Collectors.joining("", "name,latitude,longitude\n", "")));
      List<String> words =
          new ArrayList<>(List.of(checkout.launcher().toString(), "plan", "sites"));
      words.addAll(List.of("--demand", cities.toString(), "--candidates", candidates.toString()));
      words.addAll(List.of("--budget", "20"));
      long began = System.nanoTime();
      Command.run(checkout.root(), Duration.ofMinutes(10), words).orThrow();
      return new Readings()
          .with("places", places.size())
          .with("seconds", (System.nanoTime() - began) / 1e9);
    } finally {
      Files.delete(candidates);
    }
  }

  private static String candidateLine(Place place) {
    Position at = Objects.requireNonNull(place.position(), "--cities needs positions");
    return "\"%s\",%s,%s%n".formatted(place.name(), at.latitude(), at.longitude());
  }

  @Override
  public List<Figure> closingFigures(Findings findings) {
    return List.of(
        findings.reported("latency_err", "bed.latency_err"),
        findings.reported("bytes_err", "bed.bytes_err"),
        findings.reported("plan_gap", "plan.gap"),
        findings.reported("hub_p99_ratio", "topologies.hub_p99_ratio"),
        findings.reported("hierarchy_p99_ratio", "topologies.hierarchy_p99_ratio"),
        findings.atMost("choices_err", 0.05, "choices.err"),
        findings.reported("engine_err", "engine.err"),
        findings.reported("cpu_490_ratio", "cost.cpu_ratio"),
        findings.reported("memory_490_ratio", "cost.memory_ratio"),
        findings
            .reported("best_rule_ratio", "rules.best_rule_ratio")
            .against("the best simple rule", Figure.Better.LOWER),
        findings.reported("live_short_err", "live_short.live_err"));
  }

  @Override
  public List<Figure> furtherFigures(Findings findings) {
    return List.of(
        findings.atMost("rules_failed_percent", 0, "rules.failed_percent"),
        findings.reported("live_rule_ratio", "rules_live.real_ratio"),
        findings.reported("sim_rule_ratio", "rules_live.sim_ratio"),
        findings.reported("live_short_cpu_share", "live_short.live_cpu_share"),
        findings.reported("c3_err", "c3.err"),
        findings.reported("keys_imbalance", "keys.ring_hash loadBoard=true: imbalance"),
        findings
            .highestRatio("topologies_hub_ratio", "topologies", "mesh:", "hub:")
            .against("a hub", Figure.Better.LOWER),
        findings
            .highestRatio("topologies_hierarchy_ratio", "topologies", "mesh:", "hierarchy:")
            .against("a hierarchy", Figure.Better.LOWER),
        findings
            .highestRatio("line_hub_ratio", "line", "mesh ", "hub ")
            .against("a hub", Figure.Better.LOWER),
        findings
            .highestRatio("line_mean_ratio", "line", "mesh ", "hub ", "mean_ms")
            .against("a hub", Figure.Better.LOWER),
        findings
            .highestRatio("proxy_ratio", "proxy", "via=''", "via=virginia-1")
            .against("a central proxy", Figure.Better.LOWER),
        findings
            .highestRatio("prequal_ratio", "prequal", "hot_cold:", "prequal:")
            .against("Prequal", Figure.Better.LOWER),
        findings.reported("real_p99_ms", "bed.real_p99_ms"),
        findings.reported("sim_p99_ms", "bed.sim_p99_ms"),
        findings.atLeast("policy_sets_applied", 3, "bed.real_policy_sets_applied").counted(),
        findings.atLeast("trace_requests", 1, "trace.requests").counted(),
        findings.reported("trace_speedup", "trace.speedup"),
        findings.atLeast("matrix_requests", 1, "matrix.requests").counted(),
        findings.reported("matrix_speedup", "matrix.speedup"),
        findings.reported("cities_s", "cities.seconds"));
  }
}
