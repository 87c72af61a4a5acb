// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.faults.FaultsBench;
import io.rhizome.it.bench.fleet.FleetBench;
import io.rhizome.it.bench.gossip.GossipBench;
import io.rhizome.it.bench.hops.HopsBench;
import io.rhizome.it.bench.hotpath.HopBench;
import io.rhizome.it.bench.hotpath.RegressionBench;
import io.rhizome.it.bench.household.HouseholdBench;
import io.rhizome.it.bench.idle.IdleBench;
import io.rhizome.it.bench.jobs.JobsBench;
import io.rhizome.it.bench.policy.PolicyBench;
import io.rhizome.it.bench.reach.ReachBench;
import io.rhizome.it.bench.research.ResearchBench;
import io.rhizome.it.bench.resources.CpuTicks;
import io.rhizome.it.bench.routing.RoutingBench;
import io.rhizome.it.bench.serve.PoolBench;
import io.rhizome.it.bench.serve.ServeBench;
import io.rhizome.it.bench.sources.SourcesBench;
import io.rhizome.it.bench.storm.SoakBench;
import io.rhizome.it.bench.storm.StormBench;
import io.rhizome.it.bench.stream.StreamBench;
import io.rhizome.it.bench.swarm.SwarmBench;
import io.rhizome.it.bench.telemetry.TelemetryBench;
import io.rhizome.it.bench.tiers.TiersBench;
import io.rhizome.it.bench.upkeep.UpkeepBench;
import io.rhizome.it.bench.wan.WanBench;
import io.rhizome.it.bench.wide.WideBench;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;

/**
 * The entry point of {@code deploy/bench}.
 *
 * <p>{@code NAME [--quick]} runs a benchmark. The command prints the method, a table and {@code
 * NAME key=value ...}, and writes {@code NAME.json}. A full run replaces the published file in
 * {@code integration-tests/results}; a quick run writes below {@code target}. The exit status is 1
 * if a gate fails or a row aborts, and 2 for a usage error. With {@code --check} it writes no file.
 *
 * <p>{@code NAME --row ROW[,ROW...] [--quick] [--seed N]} runs selected rows of a {@link
 * RowBenchmark}, prints their readings and writes no file. With {@code --check} it also prints the
 * figures of these rows, and exits as a whole run does. {@code --publish} does the same, and puts
 * the rows into the result file, where the other rows stay.
 *
 * <p>{@code --trace FILE} gives {@code stream} a trace of conversations to replay. {@code research}
 * takes it too, with {@code --azure FILE}, {@code --matrix FILE} and {@code --cities FILE}. {@code
 * --seeds N} makes {@code storm} play that many seeds in virtual time.
 *
 * <p>{@code all} runs each benchmark but those of the night that has no whole result of the present
 * commit, and passes its options on. After full runs it does what {@code tables} does.
 *
 * <p>{@code tables} copies figures from the results into the {@link GeneratedFiles}.
 */
public final class Bench {
  private static final String QUICK_RESULTS = "integration-tests/benchmarks/target/results";
  private static final List<String> FILE_OPTIONS =
      List.of("--trace", "--azure", "--matrix", "--cities");
  private static final double NOTABLE_STOLEN_SHARE = 0.01;

  /** The benchmarks that `.ci/nightly` runs, and that `all` leaves out because they take long. */
  private static final List<String> OF_THE_NIGHT = List.of("import", "regression", "soak", "storm");

  private Bench() {}

  private static List<Benchmark> benchmarks(
      Scale scale, Map<String, Path> files, OptionalInt seeds) {
    return List.of(
        new HopBench(scale.quick()),
        new StartBench(scale.quick()),
        new IdleBench(scale),
        new RegressionBench(scale),
        new PolicyBench(scale.quick()),
        new GossipBench(scale),
        new FaultsBench(scale),
        new RoutingBench(scale),
        new PlacementBench(scale),
        new JobsBench(scale),
        new StreamBench(scale, files.get("--trace")),
        new WanBench(scale),
        new TiersBench(scale),
        new ResearchBench(
            scale,
            files.get("--trace"),
            files.get("--azure"),
            files.get("--matrix"),
            files.get("--cities")),
        new SwarmBench(scale),
        new HopsBench(scale),
        new SourcesBench(scale),
        new TelemetryBench(scale),
        new ServeBench(scale),
        new PoolBench(scale),
        new WideBench(scale),
        new FleetBench(scale),
        new UpkeepBench(scale),
        new HouseholdBench(scale),
        new ReachBench(scale),
        new ImportBench(scale.quick()),
        new SoakBench(scale),
        new StormBench(scale, seeds));
  }

  /** Runs the command and exits with its status. */
  public static void main(String[] args) throws IOException, InterruptedException {
    System.exit(run(args));
  }

  private static int run(String[] args) throws IOException, InterruptedException {
    if (List.of(args).equals(List.of("tables"))) {
      GeneratedFiles.update(Checkout.find());
      return 0;
    }
    String name = args.length == 0 ? "" : args[0];
    boolean quick = false;
    boolean check = false;
    boolean publish = false;
    long seed = 1;
    OptionalInt seeds = OptionalInt.empty();
    Map<String, Path> files = new TreeMap<>();
    List<String> rows = List.of();
    for (int i = 1; i < args.length; i++) {
      String value = i + 1 < args.length ? args[i + 1] : "";
      if (args[i].equals("--quick")) {
        quick = true;
      } else if (args[i].equals("--check")) {
        check = true;
      } else if (args[i].equals("--publish")) {
        publish = true;
      } else if (args[i].equals("--row") && !value.isEmpty()) {
        rows = List.of(value.split(",", -1));
        i++;
      } else if (FILE_OPTIONS.contains(args[i]) && Files.isRegularFile(Path.of(value))) {
        files.put(args[i], Path.of(value));
        i++;
      } else if (args[i].equals("--seed") && value.matches("\\d{1,18}")) {
        seed = Long.parseLong(value);
        i++;
      } else if (args[i].equals("--seeds") && value.matches("[1-9]\\d{0,5}")) {
        seeds = OptionalInt.of(Integer.parseInt(value));
        i++;
      } else {
        return usageError("unknown option '" + args[i] + "', or invalid value '" + value + "'");
      }
    }
    List<Benchmark> benchmarks = benchmarks(new Scale(quick, seed), files, seeds);
    List<String> names = benchmarks.stream().map(Benchmark::name).toList();
    if (name.equals("all")) {
      return rows.isEmpty() && !check && !publish
          ? runAll(
              names.stream().filter(each -> !OF_THE_NIGHT.contains(each)).toList(),
              quick,
              List.of(args).subList(1, args.length))
          : usageError("all runs whole benchmarks; omit --row, --check and --publish");
    }
    Optional<Benchmark> chosen =
        benchmarks.stream().filter(one -> one.name().equals(name)).findFirst();
    if (chosen.isEmpty()) {
      return usageError(
          "unknown benchmark '" + name + "'; NAME must be one of " + String.join(", ", names));
    }
    if (rows.isEmpty()) {
      if (publish) {
        return usageError("--publish needs --row; a whole run publishes without it");
      }
      return check ? check(chosen.get(), Checkout.find()) : run(chosen.get(), Checkout.find());
    }
    if (!(chosen.get() instanceof RowBenchmark withRows)) {
      return usageError(name + " has no rows; omit --row");
    }
    if (!withRows.rows().containsAll(rows)) {
      return usageError("ROW of " + name + " must be one of " + String.join(", ", withRows.rows()));
    }
    if (publish) {
      return publishRows(withRows, rows, Checkout.find());
    }
    if (check) {
      return conclude(withRows.run(Checkout.find(), rows, ResultFile.NONE));
    }
    withRows.run(Checkout.find(), rows, new Findings());
    return 0;
  }

  private static int usageError(String why) {
    System.err.println(why);
    System.err.println(
        "usage: deploy/bench NAME [--quick] [--check] [--row ROW[,ROW...] [--publish]] [--seed N] [--seeds N] [--trace|--azure|--matrix|--cities FILE]...");
    System.err.println(
        "   or: deploy/bench all [OPTION...], which runs each benchmark that has no result of this commit");
    System.err.println("   or: deploy/bench tables, which puts all results into the documentation");
    return 2;
  }

  private static int runAll(List<String> names, boolean quick, List<String> options)
      throws IOException, InterruptedException {
    Checkout checkout = Checkout.find();
    Commit commit = Commit.read(checkout.root());
    if (commit.dirty()) {
      return usageError(
          "all measures one commit, but the checkout differs from "
              + commit.id()
              + "; commit the changes first");
    }
    int status =
        AllBenchmarks.run(
            names,
            commit.id(),
            directory(quick, checkout),
            AllBenchmarks.inOwnProcess(options),
            AllBenchmarks.STAGGER);
    if (!quick) {
      GeneratedFiles.update(checkout);
    }
    return status;
  }

  /** Runs some rows, puts them into the benchmark's result file and returns the exit status. */
  static int publishRows(RowBenchmark benchmark, List<String> rows, Checkout checkout)
      throws IOException, InterruptedException {
    ResultFile earlier =
        ResultFile.read(directory(benchmark.scale.quick(), checkout), benchmark.name());
    Commit commit = Commit.read(checkout.root());
    Result result = benchmark.run(checkout, rows, earlier);
    write(result, commit, checkout);
    return conclude(result);
  }

  /** Runs a whole benchmark, writes no file and returns the exit status. */
  static int check(Benchmark benchmark, Checkout checkout)
      throws IOException, InterruptedException {
    return conclude(measure(benchmark, checkout));
  }

  /** Prints the method of a benchmark and runs all of it. */
  private static Result measure(Benchmark benchmark, Checkout checkout)
      throws IOException, InterruptedException {
    System.out.println("Method of " + benchmark.name() + ":");
    benchmark.method().forEach(line -> System.out.println("  " + line));
    System.out.println();
    CpuTicks began = CpuTicks.read();
    Result result = benchmark.run(checkout);
    double stolen = CpuTicks.read().stolenShareSince(began);
    System.out.println();
    if (stolen >= NOTABLE_STOLEN_SHARE) {
      System.out.printf(
          "a hypervisor withheld %.0f%% of the CPU time, which lengthens measured times%n",
          100 * stolen);
    }
    return result;
  }

  /** Runs a whole benchmark, writes its result file and returns the exit status. */
  static int run(Benchmark benchmark, Checkout checkout) throws IOException, InterruptedException {
    Commit commit = Commit.read(checkout.root());
    Result result = measure(benchmark, checkout);
    List<String> lost =
        ResultFile.read(directory(result.quick(), checkout), result.name())
            .figuresSkippedBy(result);
    if (lost.isEmpty() || result.quick()) {
      write(result, commit, checkout);
    } else {
      System.out.printf(
          "not published, because that would erase %s; install what was missing, publish single rows with --row and --publish, or delete the result file%n",
          String.join(", ", lost));
    }
    return conclude(result);
  }

  private static Path directory(boolean quick, Checkout checkout) {
    return quick ? checkout.root().resolve(QUICK_RESULTS) : checkout.results();
  }

  /** Writes a result of the commit at which its run began, since a later one was not built. */
  private static void write(Result result, Commit commit, Checkout checkout)
      throws IOException, InterruptedException {
    if (result.allFigures().stream().anyMatch(figure -> figure.form() != Figure.Form.SKIPPED)) {
      Path directory = directory(result.quick(), checkout);
      Path file = result.write(directory, commit, Machine.read());
      System.out.println("written to " + checkout.root().relativize(file));
    }
  }

  /** Prints the failures and the closing line, and returns the exit status. */
  private static int conclude(Result result) {
    for (Figure figure : result.allFigures()) {
      if (!figure.passes()) {
        System.out.println(
            "FAILED: %s is %s (%s)"
                .formatted(figure.name(), figure.text(), figure.thresholdText()));
      }
    }
    System.out.println(result.closingLine());
    return result.passes() ? 0 : 1;
  }
}
