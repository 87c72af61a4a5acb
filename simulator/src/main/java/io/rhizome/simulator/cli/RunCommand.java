// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.plugin.Plugins;
import io.rhizome.simulator.cli.compare.Comparison;
import io.rhizome.simulator.cli.compare.PlotLabels;
import io.rhizome.simulator.cli.compare.PlotReport;
import io.rhizome.simulator.cli.compare.PolicyReport;
import io.rhizome.simulator.cli.compare.PolicyRuns;
import io.rhizome.simulator.cli.compare.PolicySummary;
import io.rhizome.simulator.cli.compare.Provenance;
import io.rhizome.simulator.cli.compare.RunFiles;
import io.rhizome.simulator.cli.compare.Sweep;
import io.rhizome.simulator.cli.compare.Variant;
import io.rhizome.simulator.cli.compare.Variants;
import io.rhizome.simulator.cli.python.PythonOptions;
import io.rhizome.simulator.invariant.InvariantViolation.Origin;
import io.rhizome.simulator.scenario.AnyScenario;
import io.rhizome.simulator.scenario.Scenario;
import io.rhizome.simulator.scenario.ScenarioRun;
import io.rhizome.simulator.scenario.ScenarioRun.Outcome;
import io.rhizome.simulator.scenario.TimelineSample;
import io.rhizome.text.ConfigException;
import io.rhizome.text.InputException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome sim run}. */
@Command(
    name = "run",
    description =
        "Run scenarios once for each seed, and compare routers, placement rules and swept values.",
    mixinStandardHelpOptions = true)
final class RunCommand implements Callable<Integer> {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final int MAX_NOTES = 200;

  /** The warnings and the summaries of input files so far. */
  private final Set<String> notes = new LinkedHashSet<>();

  @Spec CommandSpec spec = CommandSpec.create();

  @Parameters(
      paramLabel = "FILE",
      arity = "1..*",
      description =
          "A YAML scenario file, or a name from `rhizome sim list`. Several are compared.")
  List<String> files = List.of();

  @Option(
      names = "--seeds",
      paramLabel = "A..B",
      defaultValue = "1",
      converter = Seeds.Converter.class,
      description = "The seeds, 7 or 1..30; default ${DEFAULT-VALUE}.")
  Seeds seeds = new Seeds(1, 1);

  @Option(
      names = "--csv",
      paramLabel = "DIR",
      description =
          "Write CSV files to DIR: the requests, the runs and a summary, with plots as SVG. Gossip: one file per seed,"
              + " with a line per virtual second.")
  @Nullable Path csv;

  @Option(
      names = "--html",
      paramLabel = "FILE",
      description = "Write a page with plots, which needs no network.")
  @Nullable Path html;

  @Option(
      names = "--label",
      paramLabel = "NAME=TEXT",
      description =
          "Give a variant, a swept field or a measure such as p99_ms your own label in the plots.")
  List<String> labels = List.of();

  @Option(
      names = {"--router", "--policy"},
      paramLabel = "NAME|CLASS|FILE.py",
      description =
          "A router's name, class or Python file, with parameters as in prequal:probes=5. Repeat the option to"
              + " compare routers. Mesh: default is the router that policy selects. Routing: the"
              + " default is hot_cold, and omniscient is a baseline.")
  List<String> policies = List.of();

  @Option(
      names = "--placement",
      paramLabel = "NAME",
      description =
          "A placement rule for all Placements of a mesh, with parameters as in near_users:share=0.2;"
              + " default is the built-in planner. Repeat the option to compare rules.")
  List<String> placements = List.of();

  @Option(
      names = "--next-hop",
      paramLabel = "NAME|CLASS|FILE.py",
      description =
          "Choose the next hop of each message in a mesh with shortest_path, q_routing, backpressure, a class or a Python file;"
              + " default is the nodes' own paths. Repeat the option to compare routers.")
  List<String> nextHops = List.of();

  @Option(
      names = "--plugin",
      paramLabel = "JAR",
      description = "A jar with your own routers and placement rules.")
  List<Path> plugins = List.of();

  @Option(
      names = "--set",
      paramLabel = "FIELD=VALUE",
      description =
          "Override a field, such as workload.rate, models[0].size, router.probes, placement.share"
              + " or Placement/NAME.replicas.min.")
  List<String> settings = List.of();

  @Option(
      names = "--sweep",
      paramLabel = "FIELD=A,B,...",
      description = "Run with each value of a field. Several sweeps give all combinations.")
  List<String> sweeps = List.of();

  @Option(
      names = "--threads",
      paramLabel = "N",
      description = "The runs at once; default: all cores, as far as the heap allows.")
  int threads = PolicyRuns.defaultThreads();

  @Option(
      names = "--json",
      description =
          "Print one JSON object per run. Mesh and routing scenarios add a summary per variant.")
  boolean json;

  @Mixin PythonOptions python = new PythonOptions();

  private String file = "";

  @Override
  public Integer call() throws IOException {
    Plugins.use(plugins);
    file = files.get(0);
    AnyScenario found = ScenarioFiles.find(file);
    if (csv != null) {
      Files.createDirectories(csv);
    }
    if (!(found instanceof Scenario gossip)) {
      return compare();
    }
    for (String option :
        List.of("--router", "--placement", "--next-hop", "--set", "--sweep", "--html", "--label")) {
      if (spec.commandLine().getParseResult().hasMatchedOption(option)) {
        throw usage(
            "%s is for scenarios of kind %s, and %s is of kind gossip; remove the option"
                .formatted(
                    option,
                    List.of("--placement", "--next-hop").contains(option)
                        ? "mesh"
                        : "mesh or routing",
                    file));
      }
    }
    if (files.size() > 1) {
      throw usage(file + " is of kind gossip, which is not compared; run it alone");
    }
    return run(gossip);
  }

  private ParameterException usage(String message) {
    return new ParameterException(spec.commandLine(), message);
  }

  private int run(Scenario scenario) throws IOException {
    String commit = Provenance.commit();
    int broken = 0;
    for (long seed : seeds.all().toArray()) {
      Outcome outcome = ScenarioRun.of(scenario, new Origin(file, seed, commit), listener(seed));
      if (csv != null) {
        write(RunFiles.csvFile(csv, scenario.name() + "-" + seed), outcome);
      }
      print(scenario, outcome);
      broken += outcome.failure() == null ? 0 : 1;
    }
    return broken == 0 ? 0 : 1;
  }

  private int compare() throws IOException {
    if (threads < 1) {
      throw usage("--threads must be at least 1, not " + threads);
    }
    List<Variant> variants = variants();
    PlotLabels plotLabels = plotLabels(variants);
    if (seeds.last() - seeds.first() >= PolicyRuns.MAX_RUNS / variants.size()) {
      throw usage("these are more than %d runs; use fewer --seeds".formatted(PolicyRuns.MAX_RUNS));
    }
    if (html != null) {
      // A wrong path must show before the runs, which may take hours.
      Files.createDirectories(html.toAbsolutePath().resolveSibling(""));
      Files.write(html, new byte[0], StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }
    List<PolicySummary> summaries =
        new PolicyRuns(variants, seeds.all().boxed().toList(), progress())
            .run(threads, new PolicyReport(json, spec.commandLine().getOut()), csv);
    if (json) {
      notes.add(PolicyReport.origin(variants));
    } else {
      tell(PolicyReport.origin(variants));
    }
    PlotReport plots = new PlotReport(summaries, plotLabels);
    if (csv != null) {
      plots.writeFiles(csv);
    }
    if (html != null) {
      Files.writeString(html, plots.html(notes));
    }
    return 0;
  }

  private PlotLabels plotLabels(List<Variant> variants) {
    if (!labels.isEmpty() && csv == null && html == null) {
      throw usage("--label is for plots; add --csv DIR or --html FILE");
    }
    try {
      return new PlotLabels(labels, variants);
    } catch (IllegalArgumentException e) {
      throw new ParameterException(spec.commandLine(), e.getMessage(), e);
    }
  }

  private List<Variant> variants() throws IOException {
    Map<String, String> scenarios = new LinkedHashMap<>();
    for (String each : files) {
      if (scenarios.put(each, ScenarioFiles.text(each)) != null) {
        throw usage("'" + each + "' is given twice");
      }
    }
    try {
      return Variants.of(
          new Comparison(
              scenarios,
              policies,
              placements,
              nextHops,
              settings.stream().map(Sweep::ofOne).toList(),
              sweeps.stream().map(Sweep::ofSeveral).toList(),
              plugins,
              python),
          csv,
          this::tell);
    } catch (InputException | ConfigException e) {
      throw e;
    } catch (IllegalArgumentException e) {
      throw new ParameterException(spec.commandLine(), e.getMessage(), e);
    }
  }

  /** Prints a note once, however many variants and runs give it. */
  private synchronized void tell(String note) {
    if (notes.size() < MAX_NOTES && notes.add(note)) {
      PrintWriter err = spec.commandLine().getErr();
      err.println(note);
      if (notes.size() == MAX_NOTES) {
        err.println(
            "warning: further warnings and summaries of files are left out; run fewer variants");
      }
      err.flush();
    }
  }

  /** Reports progress on standard error if the launcher detected a terminal. */
  private Consumer<String> progress() {
    if (!Boolean.getBoolean("rhizome.terminal")) {
      return text -> {};
    }
    PrintWriter err = spec.commandLine().getErr();
    return text -> {
      err.print("\r" + text + " \r");
      err.flush();
    };
  }

  private Consumer<TimelineSample> listener(long seed) {
    Consumer<String> progress = progress();
    return row -> progress.accept("seed " + seed + ", " + row.second() + " s");
  }

  private void print(Scenario scenario, Outcome outcome) throws IOException {
    PrintWriter out = spec.commandLine().getOut();
    if (json) {
      ObjectNode line = JSON.createObjectNode();
      line.put("scenario", scenario.name());
      line.put("seed", outcome.seed());
      line.put("failure", outcome.failure());
      line.put("false_deaths", outcome.falseDeaths());
      line.put("packets", outcome.packets());
      line.put("hash", Long.toHexString(outcome.hash()));
      line.put("release", Provenance.release());
      line.putObject("inputs").put(file, Provenance.digestText(ScenarioFiles.text(file)));
      if (outcome.converged() != null) {
        line.put("converged_s", outcome.converged().toMillis() / 1e3);
      }
      out.println(line);
    } else {
      String end =
          outcome.converged() == null
              ? "passed"
              : "passed, converged %.2f s after the faults"
                  .formatted(outcome.converged().toMillis() / 1e3);
      out.printf(
          "%s, seed %d: %s (%d s, %d packets, %d false deaths, hash %x)%n",
          scenario.name(),
          outcome.seed(),
          outcome.failure() == null ? end : "FAILED " + outcome.failure(),
          outcome.rows().size(),
          outcome.packets(),
          outcome.falseDeaths(),
          outcome.hash());
    }
    out.flush();
  }

  private static void write(Path file, Outcome outcome) throws IOException {
    StringBuilder text =
        new StringBuilder(
            "second,running,alive,suspect,dead,joined,suspected,died,false_deaths,packets,"
                + "sent_bytes\n");
    for (TimelineSample row : outcome.rows()) {
      text.append(row.second()).append(',').append(row.running()).append(',');
      text.append(row.alive()).append(',').append(row.suspect()).append(',');
      text.append(row.dead()).append(',').append(row.joined()).append(',');
      text.append(row.suspected()).append(',').append(row.died()).append(',');
      text.append(row.falseDeaths()).append(',').append(row.packets()).append(',');
      text.append(row.sentBytes()).append('\n');
    }
    Files.writeString(file, text, StandardCharsets.UTF_8);
  }
}
