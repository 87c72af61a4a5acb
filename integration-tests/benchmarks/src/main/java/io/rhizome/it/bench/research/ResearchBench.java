// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.research;

import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.RowBenchmark;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.wan.WanBed;
import io.rhizome.simulator.cli.input.PlaceFile;
import io.rhizome.simulator.cli.input.PlaceFile.Place;
import io.rhizome.simulator.data.Position;
import io.rhizome.simulator.plan.PlanGapExperiment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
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

  private static final List<String> TOPOLOGY_READINGS =
      List.of(
          "p50_ms", "p99_ms", "mb", "cost", "answered_without_madrid", "answered_without_virginia");
  private static final List<String> SCALES = List.of("0.02", "0.2", "1");
  private static final List<Integer> RATES = List.of(4, 10, 16);
  private static final int PLAN_CASES = 200;
  private static final int CANDIDATES = 200;

  private static final String TRACE =
      "{kind: mesh, sites: [a, b, c, d], tiers: {edge: {nodes: 2}}, workload: {trace: '%s'}}";
  private static final String MATRIX =
      """
      kind: mesh
      duration: 10m
      latencies: '%s'
      workload: {rate: 50}
      policy: |
        {kind: Placement, name: model, spec: {model: model, replicas: {min: 10, max: 10}}}
      """;

  /** The file of each row that needs one, if it was given. */
  private final Map<String, @Nullable Path> files = new TreeMap<>();

  /** Creates the benchmark. A row whose file is null is skipped. */
  public ResearchBench(
      Scale scale, @Nullable Path trace, @Nullable Path matrix, @Nullable Path cities) {
    super(scale);
    files.put("trace", trace);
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
        topologies: the built-in scenarios hub, hierarchy and mesh. Latencies are of answered requests.
        proxy: the built-in scenario proxy, and the same without its proxy, at three scales of
          distance and three rates. Times are to the first token, in the second half of each run.
        plan: the worst gap between site choice and exhaustive search on 200 generated cases.
        cities: plan sites for all places of --cities and its 200 largest as candidates, for 20 sites.
        trace: the file of --trace on 8 engines at four sites, in the default heap of the simulator.
        matrix: ten minutes with a node at each place of --matrix, 10 placed copies and 50 requests a
          second, in that heap.
        """
        .lines()
        .toList();
  }

  @Override
  public List<String> rows() {
    return List.of("bed", "topologies", "proxy", "plan", "cities", "trace", "matrix");
  }

  @Override
  public void run(Checkout checkout, List<String> rows, Findings findings)
      throws IOException, InterruptedException {
    for (String row : rows) {
      System.out.println(row + ":");
      Optional<String> missing = row.equals("bed") ? WanBed.missing() : missingFile(row);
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
      case "proxy" -> proxy(checkout);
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
    List<String> scenarios = new ArrayList<>();
    for (String name : TOPOLOGIES) {
      scenarios.add(ScenarioProcess.builtIn(name));
    }
    Iterator<Readings> runs = ScenarioProcess.run(checkout, scale.seed(), scenarios).iterator();
    Readings all = new Readings();
    for (String name : TOPOLOGIES) {
      Readings run = runs.next();
      TOPOLOGY_READINGS.forEach(reading -> all.with(name + "_" + reading, run.of(reading)));
    }
    return all.with("hub_p99_ratio", all.of("hub_p99_ms") / all.of("mesh_p99_ms"))
        .with("hierarchy_p99_ratio", all.of("hierarchy_p99_ms") / all.of("mesh_p99_ms"));
  }

  private Readings proxy(Checkout checkout) throws IOException, InterruptedException {
    List<String> names = new ArrayList<>();
    List<String> scenarios = new ArrayList<>();
    for (String distance : SCALES) {
      for (int rate : RATES) {
        String central =
            ScenarioProcess.builtIn("proxy")
                .replace("scale: 1", "scale: " + distance)
                .replace("rate: 10", "rate: " + rate);
        names.add("scale_" + distance.replace('.', '_') + "_rate_" + rate);
        scenarios.addAll(List.of(central, central.replaceFirst("  via: .*", "")));
      }
    }
    Iterator<Readings> runs = ScenarioProcess.run(checkout, scale.seed(), scenarios).iterator();
    Readings all = new Readings();
    for (String name : names) {
      Readings central = runs.next();
      Readings distributed = runs.next();
      for (String quantile : List.of("p50", "p99")) {
        String reading = "late_first_" + quantile + "_ms";
        all.with(name + "_proxy_" + quantile + "_ms", central.of(reading));
        all.with(name + "_mesh_" + quantile + "_ms", distributed.of(reading));
      }
      all.with(name + "_proxy_answered", central.of("answered"));
      all.with(name + "_mesh_answered", distributed.of("answered"));
    }
    return all;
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
    List<Place> places = PlaceFile.demand(cities, null, System.out::println);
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
        findings.atMost("latency_err", 0.15, "bed.latency_err"),
        findings.atMost("bytes_err", 0.10, "bed.bytes_err"),
        findings.atMost("plan_gap", 0.02, "plan.gap"),
        findings.reported("hub_p99_ratio", "topologies.hub_p99_ratio"),
        findings.reported("hierarchy_p99_ratio", "topologies.hierarchy_p99_ratio"));
  }

  @Override
  public List<Figure> furtherFigures(Findings findings) {
    return List.of(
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
