// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.simulator.invariant.InvariantViolation.Origin;
import io.rhizome.simulator.routing.RoutingMesh.RouterSource;
import io.rhizome.simulator.routing.RoutingPolicies;
import io.rhizome.simulator.scenario.AnyScenario;
import io.rhizome.simulator.scenario.RoutingScenario;
import io.rhizome.simulator.scenario.Scenario;
import io.rhizome.simulator.scenario.ScenarioRun;
import io.rhizome.simulator.scenario.ScenarioRun.Outcome;
import io.rhizome.simulator.scenario.TimelineSample;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome sim run}. */
@Command(
    name = "run",
    description = "Run a scenario, once for each seed.",
    mixinStandardHelpOptions = true)
final class RunCommand implements Callable<Integer> {
  private static final ObjectMapper JSON = new ObjectMapper();

  @Spec CommandSpec spec = CommandSpec.create();

  @Parameters(
      paramLabel = "FILE",
      description = "A YAML scenario file, or a name from `rhizome sim list`.")
  String file = "";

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
          "Write CSV files to DIR. Gossip: one per seed, with a line per virtual second. Routing:"
              + " one per seed and policy, with a line per request, plus a summary of all runs.")
  @Nullable Path csv;

  @Option(
      names = "--policy",
      paramLabel = "NAME|CLASS",
      description =
          "The policy for a routing scenario: a router name, a Router class on the class path,"
              + " or omniscient. Add parameters as in prequal:probes=5. Repeat the option to"
              + " compare policies; default hot_cold.")
  List<String> policies = List.of();

  @Option(
      names = "--json",
      description = "Print one JSON object per run. Routing scenarios add a summary per policy.")
  boolean json;

  @Override
  public Integer call() throws IOException {
    AnyScenario found = ScenarioFiles.find(file);
    if (csv != null) {
      Files.createDirectories(csv);
    }
    if (found instanceof RoutingScenario routing) {
      return compare(routing);
    }
    if (!policies.isEmpty()) {
      throw new ParameterException(
          spec.commandLine(),
          "--policy is for scenarios of kind routing, and "
              + file
              + " is of kind gossip; remove the option");
    }
    return run((Scenario) found);
  }

  private int run(Scenario scenario) throws IOException {
    String commit = commit();
    int broken = 0;
    for (long seed : seeds.all().toArray()) {
      Outcome outcome = ScenarioRun.of(scenario, new Origin(file, seed, commit), listener(seed));
      if (csv != null) {
        write(csv.resolve(fileName(scenario.name() + "-" + seed) + ".csv"), outcome);
      }
      print(scenario, outcome);
      broken += outcome.failure() == null ? 0 : 1;
    }
    return broken == 0 ? 0 : 1;
  }

  private int compare(RoutingScenario scenario) throws IOException {
    List<String> chosen = policies.isEmpty() ? List.of("hot_cold") : policies;
    PolicyReport report = new PolicyReport(scenario, json, spec.commandLine().getOut());
    PolicyRuns runs = new PolicyRuns(scenario, chosen, sources(chosen), csv);
    Consumer<String> progress = progress();
    report.onEnd(runs.run(seeds, progress, report::onRun));
    return 0;
  }

  private SortedMap<String, RouterSource> sources(List<String> chosen) {
    SortedMap<String, RouterSource> sources = new TreeMap<>();
    try {
      RoutingPolicies known = new RoutingPolicies();
      for (String policy : chosen) {
        if (sources.put(policy, known.find(policy)) != null) {
          throw new IllegalArgumentException("'" + policy + "' is given twice");
        }
      }
    } catch (IllegalArgumentException e) {
      throw new ParameterException(spec.commandLine(), "--policy: " + e.getMessage(), e);
    }
    return sources;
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

  private void print(Scenario scenario, Outcome outcome) {
    PrintWriter out = spec.commandLine().getOut();
    if (json) {
      ObjectNode line = JSON.createObjectNode();
      line.put("scenario", scenario.name());
      line.put("seed", outcome.seed());
      line.put("failure", outcome.failure());
      line.put("false_deaths", outcome.falseDeaths());
      line.put("packets", outcome.packets());
      line.put("hash", Long.toHexString(outcome.hash()));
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

  /** Replaces characters that are unsafe in a file name, such as path separators. */
  static String fileName(String text) {
    return text.replaceAll("[^\\p{L}\\p{N}._=-]", "_");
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

  private static String commit() throws IOException {
    Properties build = new Properties();
    try (InputStream in = RunCommand.class.getResourceAsStream("/rhizome-build.properties")) {
      if (in != null) {
        build.load(in);
      }
    }
    return build.getProperty("commit", "unknown");
  }
}
