// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.plan;

import io.rhizome.simulator.cli.input.InputFiles;
import io.rhizome.simulator.cli.input.MatrixFile;
import io.rhizome.simulator.cli.input.PlaceFile;
import io.rhizome.simulator.cli.input.TimeScale;
import io.rhizome.simulator.plan.SiteGoal;
import io.rhizome.simulator.plan.SitePlanner;
import io.rhizome.simulator.plan.SiteProblem;
import io.rhizome.simulator.plan.SiteService;
import io.rhizome.simulator.scenario.Share;
import io.rhizome.text.Durations;
import io.rhizome.text.Excerpt;
import io.rhizome.text.InputException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code rhizome plan sites}. The exit status is 1 if no plan reaches the goal. */
@Command(
    name = "sites",
    description = "Choose sites for a latency goal or a budget.",
    sortOptions = false,
    mixinStandardHelpOptions = true)
final class PlanSitesCommand implements Callable<Integer> {
  /** The report also shows what this many candidates beyond the plan would gain. */
  private static final int FURTHER_SITES = 3;

  @Spec CommandSpec spec = CommandSpec.create();

  @Option(
      names = "--demand",
      required = true,
      paramLabel = "CSV",
      description =
          "Users and data sources: name, and optionally weight, latitude, longitude, zone.")
  Path demand = Path.of("");

  @Option(
      names = "--candidates",
      required = true,
      paramLabel = "CSV",
      description =
          "Possible sites: name, and optionally price, latitude, longitude, zone, region, tier, existing.")
  Path candidates = Path.of("");

  @Option(
      names = "--latencies",
      paramLabel = "FILE",
      description =
          "Round trips, as a matrix or a list of pairs; default: estimated from positions.")
  @Nullable Path latencies;

  @Option(
      names = "--unit",
      paramLabel = "UNIT",
      description = "The unit of --latencies: s, ms or us.")
  @Nullable String unit;

  @Option(
      names = "--within",
      paramLabel = "TIME",
      description = "Find the cheapest sites within this round trip, such as 50ms.")
  @Nullable String within;

  @Option(
      names = "--share",
      paramLabel = "SHARE",
      description = "The part of the demand that --within is for; default 95%%.")
  String share = "95%";

  @Option(
      names = "--budget",
      paramLabel = "PRICE",
      description = "Find the lowest mean round trip for this sum of prices, or limit --within.")
  double budget = Double.POSITIVE_INFINITY;

  @Option(names = "--survive", description = "Judge the plan after the loss of any one site.")
  boolean survive;

  @Option(
      names = "--zone-column",
      paramLabel = "NAME",
      description = "The column of both tables that has the residency zone; default zone.")
  @Nullable String zoneColumn;

  @Option(
      names = "--out",
      paramLabel = "DIR",
      description = "Write the Site documents and a scenario to DIR.")
  @Nullable Path directory;

  @Option(names = "--json", description = "Print one JSON object for each site.")
  boolean json;

  @Override
  public Integer call() throws IOException {
    PrintWriter out = spec.commandLine().getOut();
    PrintWriter err = spec.commandLine().getErr();
    SiteGoal goal = goal();
    if (directory != null && latencies != null) {
      InputFiles.requireSpared(latencies, "--out", directory, PlanFiles.ALL);
    }
    PlanInput input = read(err::println);
    SiteProblem problem = input.problem(survive ? 2 : 1);
    if (!goal.affords(problem.price(problem.existing()))) {
      throw new InputException(
          "--budget %s is below the price of the existing sites, %s; raise it"
              .formatted(
                  PlanReport.number(budget), PlanReport.number(problem.price(problem.existing()))));
    }
    SitePlanner planner = new SitePlanner(problem, goal, new SplittableRandom(1));
    BitSet sites = planner.choose();
    List<String> names = SiteNames.of(input.candidates());
    PlanReport report =
        new PlanReport(problem, goal, names, sites, planner.rank(sites, FURTHER_SITES));
    if (json) {
      report.printJson(out);
    } else {
      report.printTable(out);
    }
    check(goal, SiteService.judged(problem, goal, sites));
    if (directory != null) {
      new PlanFiles(input, problem, names, sites).write(directory, err::println);
    }
    return 0;
  }

  private SiteGoal goal() {
    if (within == null && Double.isInfinite(budget)) {
      throw usage("give a goal: --within 50ms, or --budget 100");
    }
    if (!(budget >= 0)) {
      throw usage("--budget %s is no price; write a positive number".formatted(budget));
    }
    double millis =
        within == null
            ? Double.POSITIVE_INFINITY
            : Durations.parse(within)
                    .orElseThrow(() ->
                        usage("--within %s is no time; write 50ms".formatted(Excerpt.of(within))))
                    .toNanos()
                / 1e6;
    try {
      return new SiteGoal(millis, Share.parse(share).value(), budget, survive);
    } catch (IllegalArgumentException e) {
      throw usage("--share: " + e.getMessage());
    }
  }

  private ParameterException usage(String message) {
    return new ParameterException(spec.commandLine(), message);
  }

  private PlanInput read(Consumer<String> warn) throws IOException {
    return new PlanInput(
        PlaceFile.demand(demand, zoneColumn, warn).tell(warn).stream()
            .filter(place -> place.amount() > 0)
            .toList(),
        PlaceFile.candidates(candidates, zoneColumn, warn).tell(warn),
        latencies == null
            ? null
            : MatrixFile.read(latencies, unit == null ? null : TimeScale.parse(unit), warn)
                .tell(warn));
  }

  private void check(SiteGoal goal, SiteService service) {
    String loss = survive ? " after the loss of a site" : "";
    if (service.unserved() > 0) {
      throw new InputException(
          "the budget leaves %d places without a site%s; raise --budget"
              .formatted(service.unserved(), loss));
    }
    if (goal.hasLatency() && !goal.isReachedBy(service)) {
      throw new InputException(
          "the best plan found has %s of the demand within %s%s, not %s; %s"
              .formatted(
                  PlanReport.percent(service.shareWithin()),
                  within,
                  loss,
                  PlanReport.percent(goal.share()),
                  Double.isInfinite(budget)
                      ? "add candidates, or relax --within or --share"
                      : "raise --budget, or relax --within or --share"));
    }
  }
}
