// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rhizome.simulator.experiment.Experiment;
import io.rhizome.simulator.experiment.GossipCatalogue;
import io.rhizome.simulator.experiment.Reading;
import io.rhizome.simulator.placement.PlacementCatalogue;
import io.rhizome.simulator.routing.RoutingCatalogue;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Writer;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A child JVM that runs simulated experiments one after another. Later experiments reuse its
 * compiled code, which takes longer to compile than a short experiment runs. A new JVM replaces one
 * that failed. Not thread-safe.
 */
final class ExperimentProcess implements AutoCloseable {
  private static final Path TASKSET = Path.of("/usr/bin/taskset");

  /** Core 0 exists on every machine. */
  private static final String ONE_CORE = "0";

  private static final long LIMIT_MINUTES = 28;

  private final List<String> command = new ArrayList<>();
  private @Nullable Process process;

  /**
   * Prepares the JVM, which starts with the first experiment.
   *
   * @param benchmark {@code gossip}, {@code placement} or {@code routing}
   * @param options the JVM options
   * @param pinned true to pin the JVM to one core, if {@code taskset} is available
   */
  ExperimentProcess(String benchmark, Scale scale, List<String> options, boolean pinned) {
    if (pinned && Files.isExecutable(TASKSET)) {
      command.addAll(List.of(TASKSET.toString(), "-c", ONE_CORE));
    }
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(options);
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(ExperimentProcess.class.getName(), benchmark));
    command.addAll(List.of(String.valueOf(scale.quick()), String.valueOf(scale.seed())));
  }

  /**
   * Runs an experiment and forwards its progress to standard error.
   *
   * @return the readings by name; empty after a failure or time-out, which is printed
   */
  Map<String, Double> run(String name) throws IOException {
    long began = System.nanoTime();
    if (process == null) {
      process = new ProcessBuilder(command).redirectError(Redirect.INHERIT).start();
    }
    Process child = process;
    Writer names = child.outputWriter(UTF_8);
    names.write(name + "\n");
    names.flush();
    CompletableFuture<Void> timeout =
        CompletableFuture.runAsync(
            child.toHandle()::destroyForcibly,
            CompletableFuture.delayedExecutor(LIMIT_MINUTES, TimeUnit.MINUTES));
    Map<String, Double> readings = read(child.inputReader(UTF_8));
    boolean inTime = timeout.cancel(false);
    String how = readings != null ? "" : inTime ? ", with an error" : ", unfinished";
    System.out.printf("%s ended after %.0f s%s%n", name, (System.nanoTime() - began) / 1e9, how);
    if (readings == null) {
      close();
      return Map.of();
    }
    return readings;
  }

  /** Returns the readings of one experiment, or null if the JVM exits first. */
  private static @Nullable Map<String, Double> read(BufferedReader lines) throws IOException {
    Map<String, Double> readings = new LinkedHashMap<>();
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      if (line.isEmpty()) {
        return readings;
      }
      int space = line.indexOf(' ');
      readings.put(line.substring(0, space), Double.valueOf(line.substring(space + 1)));
    }
    return null;
  }

  @Override
  public void close() {
    if (process != null) {
      process.destroyForcibly().onExit().join();
      process = null;
    }
  }

  /**
   * Runs the experiments named on standard input, one per line. The arguments are {@code BENCHMARK
   * QUICK SEED}. Prints {@code reading value} lines, and an empty line after each experiment.
   */
  public static void main(String[] args) throws IOException {
    BufferedReader names = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String name = names.readLine(); name != null; name = names.readLine()) {
      Scale scale = new Scale(Boolean.parseBoolean(args[1]), Long.parseLong(args[2]));
      for (Reading reading : runHere(args[0], name, scale)) {
        System.out.println(reading.name() + " " + reading.value());
      }
      System.out.println();
    }
  }

  private static List<Reading> runHere(String benchmark, String name, Scale scale) {
    Experiment experiment =
        switch (benchmark) {
          case "gossip" -> GossipCatalogue.experiment(name, scale.quick(), new MachineMeter());
          case "placement" ->
              PlacementCatalogue.experiment(name, scale.quick(), new MachineMeter());
          default -> RoutingCatalogue.experiment(name, scale.quick());
        };
    long began = System.nanoTime();
    return experiment.run(
        scale.seed(),
        line ->
            System.err.printf("%s, %.0f s: %s%n", name, (System.nanoTime() - began) / 1e9, line));
  }
}
