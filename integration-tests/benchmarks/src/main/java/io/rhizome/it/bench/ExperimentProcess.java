// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import io.rhizome.simulator.experiment.Experiment;
import io.rhizome.simulator.experiment.GossipCatalogue;
import io.rhizome.simulator.experiment.Reading;
import io.rhizome.simulator.experiment.placement.PlacementCatalogue;
import io.rhizome.simulator.experiment.routing.RoutingCatalogue;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Runs simulated experiments, each in a JVM of its own. */
final class ExperimentProcess {
  private static final Path TASKSET = Path.of("/usr/bin/taskset");

  /** Core 0 exists on every machine. */
  private static final String ONE_CORE = "0";

  private static final long LIMIT_MINUTES = 28;

  private ExperimentProcess() {}

  /**
   * Runs an experiment and forwards its progress to standard error.
   *
   * @param benchmark {@code gossip}, {@code placement} or {@code routing}
   * @param options the JVM options
   * @param pinned true to pin the JVM to one core, if {@code taskset} is available
   * @return the readings by name; empty after a failure or time-out, which is printed
   */
  static Map<String, Double> run(
      String benchmark, String name, Scale scale, List<String> options, boolean pinned)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    if (pinned && Files.isExecutable(TASKSET)) {
      command.addAll(List.of(TASKSET.toString(), "-c", ONE_CORE));
    }
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(options);
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(ExperimentProcess.class.getName(), benchmark, name));
    command.addAll(List.of(String.valueOf(scale.quick()), String.valueOf(scale.seed())));
    Path output = Files.createTempFile("row-" + name, ".txt");
    long began = System.nanoTime();
    Process process =
        new ProcessBuilder(command)
            .redirectOutput(output.toFile())
            .redirectError(Redirect.INHERIT)
            .start();
    try {
      boolean ended = process.waitFor(LIMIT_MINUTES, TimeUnit.MINUTES);
      boolean succeeded = ended && process.exitValue() == 0;
      String how = succeeded ? "" : ended ? ", with status " + process.exitValue() : ", unfinished";
      System.out.printf("%s ended after %.0f s%s%n", name, (System.nanoTime() - began) / 1e9, how);
      return succeeded ? read(output) : Map.of();
    } finally {
      process.destroyForcibly();
      Files.delete(output);
    }
  }

  private static Map<String, Double> read(Path output) throws IOException {
    Map<String, Double> readings = new LinkedHashMap<>();
    for (String line : Files.readAllLines(output)) {
      int space = line.indexOf(' ');
      readings.put(line.substring(0, space), Double.valueOf(line.substring(space + 1)));
    }
    return readings;
  }

  /**
   * Runs an experiment in this JVM: {@code BENCHMARK NAME QUICK SEED}. Prints {@code reading value}
   * lines.
   */
  public static void main(String[] args) {
    String name = args[1];
    boolean quick = Boolean.parseBoolean(args[2]);
    Experiment experiment =
        switch (args[0]) {
          case "gossip" -> GossipCatalogue.experiment(name, quick, new MachineMeter());
          case "placement" -> PlacementCatalogue.experiment(name, quick, new MachineMeter());
          default -> RoutingCatalogue.experiment(name, quick);
        };
    long began = System.nanoTime();
    for (Reading reading :
        experiment.run(
            Long.parseLong(args[3]),
            line ->
                System.err.printf(
                    "%s, %.0f s: %s%n", name, (System.nanoTime() - began) / 1e9, line))) {
      System.out.println(reading.name() + " " + reading.value());
    }
  }
}
