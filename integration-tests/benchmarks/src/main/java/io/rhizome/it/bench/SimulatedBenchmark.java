// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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

  /** Runs these experiments, two at a time, in JVMs with these options. */
  protected final void runTogether(List<String> names, List<String> options, Findings findings)
      throws IOException, InterruptedException {
    ExecutorService workers = Executors.newFixedThreadPool(AT_A_TIME);
    try {
      Map<String, Future<Map<String, Double>>> ends = new LinkedHashMap<>();
      for (String name : names) {
        ends.put(
            name, workers.submit(() -> ExperimentProcess.run(name(), name, scale, options, false)));
      }
      for (Map.Entry<String, Future<Map<String, Double>>> end : ends.entrySet()) {
        recordReadings(end.getKey(), end.getValue().get(), findings);
      }
    } catch (ExecutionException e) {
      throw new IOException("an experiment did not start or end", e.getCause());
    } finally {
      workers.shutdownNow();
    }
  }

  /** Runs a single experiment, pinned to one core. */
  protected final void runAlone(String name, List<String> options, Findings findings)
      throws IOException, InterruptedException {
    recordReadings(name, ExperimentProcess.run(name(), name, scale, options, true), findings);
  }

  private static void recordReadings(String name, Map<String, Double> readings, Findings findings) {
    System.out.println(name + ":");
    print(readings);
    findings.add(name, readings);
  }
}
