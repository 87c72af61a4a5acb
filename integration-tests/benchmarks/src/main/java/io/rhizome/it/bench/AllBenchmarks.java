// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import io.rhizome.it.ReportTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Runs each benchmark that has no whole result of one commit yet. A failure or a miss does not stop
 * the others.
 */
final class AllBenchmarks {
  /** A benchmark that takes longer hangs. */
  private static final int LIMIT_HOURS = 2;

  private AllBenchmarks() {}

  /** Runs one benchmark, which writes its result file. */
  interface Runner {
    /** Returns when the benchmark has ended, however it ended. */
    void run(String name) throws IOException, InterruptedException;
  }

  /**
   * Runs the benchmarks in order, prints a verdict for each and returns the exit status.
   *
   * @param results the directory to which the benchmarks write
   */
  static int run(List<String> names, String commit, Path results, Runner runner)
      throws IOException, InterruptedException {
    ReportTable table = new ReportTable("benchmark", "minutes", "verdict");
    boolean passed = true;
    for (String name : names) {
      String minutes = "done before";
      if (!ResultFile.read(results, name).isWholeRunOf(commit)) {
        long startNanos = System.nanoTime();
        runner.run(name);
        minutes = Figure.text((System.nanoTime() - startNanos) / 60e9);
      }
      ResultFile result = ResultFile.read(results, name);
      boolean ran = result.isWholeRunOf(commit);
      boolean met = result.figures().stream().allMatch(Figure::meetsThresholds);
      table.row(name, minutes, !ran ? "NO RESULT" : met ? "passed" : "MISSED");
      passed &= ran && met;
    }
    System.out.print(table);
    return passed ? 0 : 1;
  }

  /** Returns a runner that gives each benchmark a new JVM, as a single run has. */
  static Runner inOwnProcess(List<String> options) {
    return name -> {
      List<String> words = new ArrayList<>(List.of("deploy/bench", name));
      words.addAll(options);
      Process process = new ProcessBuilder(words).inheritIO().start();
      Thread atExit = new Thread(process::destroy, "benchmark-at-exit");
      Runtime.getRuntime().addShutdownHook(atExit);
      if (!process.waitFor(LIMIT_HOURS, TimeUnit.HOURS)) {
        System.out.printf("stopping %s, which has run for %d hours%n", name, LIMIT_HOURS);
        process.destroy(); // Its shutdown hooks stop its nodes.
        process.waitFor(1, TimeUnit.MINUTES);
        process.destroyForcibly();
      }
      Runtime.getRuntime().removeShutdownHook(atExit);
    };
  }
}
