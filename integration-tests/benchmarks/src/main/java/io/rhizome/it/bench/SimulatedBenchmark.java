// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** A benchmark whose rows are simulated experiments. */
public abstract class SimulatedBenchmark extends RowBenchmark {
  private static final int AT_A_TIME = 2;

  /** Creates the benchmark for a full or quick run. */
  protected SimulatedBenchmark(Scale scale) {
    super(scale);
  }

  /** Runs these experiments in two JVMs with these options. Each takes the next when it is free. */
  protected final void runTogether(List<String> names, List<String> options, Findings findings)
      throws IOException, InterruptedException {
    Queue<String> waiting = new ConcurrentLinkedQueue<>(names);
    Map<String, Map<String, Double>> readings = new ConcurrentHashMap<>();
    Callable<Void> worker =
        () -> {
          try (ExperimentProcess process = new ExperimentProcess(name(), scale, options, false)) {
            for (String name = waiting.poll(); name != null; name = waiting.poll()) {
              readings.put(name, process.run(name));
            }
          }
          return null;
        };
    ExecutorService workers = Executors.newFixedThreadPool(AT_A_TIME);
    try {
      for (Future<Void> end : workers.invokeAll(Collections.nCopies(AT_A_TIME, worker))) {
        end.get();
      }
    } catch (ExecutionException e) {
      throw new IOException("an experiment did not start or end", e.getCause());
    } finally {
      workers.shutdownNow();
    }
    names.forEach(name -> recordReadings(name, readings.getOrDefault(name, Map.of()), findings));
  }

  /** Runs a single experiment in a new JVM, pinned to one core. */
  protected final void runAlone(String name, List<String> options, Findings findings)
      throws IOException {
    try (ExperimentProcess process = new ExperimentProcess(name(), scale, options, true)) {
      recordReadings(name, process.run(name), findings);
    }
  }

  private static void recordReadings(String name, Map<String, Double> readings, Findings findings) {
    System.out.println(name + ":");
    print(readings);
    findings.add(name, readings);
  }
}
