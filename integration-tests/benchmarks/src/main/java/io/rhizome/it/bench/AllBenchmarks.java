// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import io.rhizome.it.ReportTable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Runs each benchmark that has no whole result of one commit yet. A failure does not stop the
 * others.
 */
final class AllBenchmarks {
  /** A benchmark that takes longer hangs. */
  private static final int LIMIT_HOURS = 2;

  /**
   * The benchmarks whose times come from timers and shaped links, in the order of their starts. The
   * first is the longest, and its first row needs the machine for itself.
   */
  private static final List<String> MOSTLY_WAITING = List.of("wan", "tiers");

  /** Starting nodes takes all the CPU, so the benchmarks that run side by side begin in turn. */
  static final Duration STAGGER = Duration.ofSeconds(90);

  private AllBenchmarks() {}

  /** Runs one benchmark, which writes its result file. */
  interface Runner {
    /** Returns when the benchmark has ended, however it ended. */
    void run(String name) throws IOException, InterruptedException;
  }

  /**
   * Runs the benchmarks, prints a verdict for each and returns the exit status. Those that mostly
   * wait run last and side by side, and the others in order.
   *
   * @param results the directory to which the benchmarks write
   * @param stagger the time between the starts of those that run side by side
   */
  static int run(List<String> names, String commit, Path results, Runner runner, Duration stagger)
      throws IOException, InterruptedException {
    List<String> due = new ArrayList<>();
    for (String name : names) {
      if (!ResultFile.read(results, name).isWholeRunOf(commit)) {
        due.add(name);
      }
    }
    Map<String, String> minutes = new ConcurrentHashMap<>();
    Runner timed =
        name -> {
          long startNanos = System.nanoTime();
          runner.run(name);
          minutes.put(name, Figure.text((System.nanoTime() - startNanos) / 60e9));
        };
    for (String name : due) {
      if (!MOSTLY_WAITING.contains(name)) {
        timed.run(name);
      }
    }
    runSideBySide(MOSTLY_WAITING.stream().filter(due::contains).toList(), timed, stagger);

    ReportTable table = new ReportTable("benchmark", "minutes", "verdict");
    boolean passed = true;
    for (String name : names) {
      ResultFile result = ResultFile.read(results, name);
      boolean ran = result.isWholeRunOf(commit);
      boolean met = result.figures().stream().allMatch(Figure::passes);
      table.row(
          name,
          minutes.getOrDefault(name, "done before"),
          !ran ? "NO RESULT" : met ? "passed" : "FAILED");
      passed &= ran && met;
    }
    System.out.print(table);
    return passed ? 0 : 1;
  }

  private static void runSideBySide(List<String> names, Runner runner, Duration stagger)
      throws IOException, InterruptedException {
    ScheduledExecutorService threads = Executors.newScheduledThreadPool(MOSTLY_WAITING.size());
    try {
      List<Future<String>> runs = new ArrayList<>();
      for (String name : names) {
        Callable<String> run =
            () -> {
              runner.run(name);
              return name;
            };
        runs.add(threads.schedule(run, runs.size() * stagger.toMillis(), TimeUnit.MILLISECONDS));
      }
      for (Future<String> run : runs) {
        System.out.println(run.get() + " has ended");
      }
    } catch (ExecutionException e) {
      throw new IOException("a benchmark did not start", e.getCause());
    } finally {
      threads.shutdownNow();
    }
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
