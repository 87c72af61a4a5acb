// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.compare;

import io.rhizome.simulator.agent.AgentException;
import io.rhizome.text.InputException;
import io.rhizome.text.ProgressLine;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.Consumer;
import java.util.function.DoubleConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs each variant with each seed, on several threads. For a given seed, all variants with the
 * same workload get the same requests. Results are handled in a fixed order, so the output does not
 * depend on the number of threads. At most two runs for each thread are in memory.
 */
public final class PolicyRuns {
  /** The figures of so many runs take about 500 MB. */
  public static final int MAX_RUNS = 100_000;

  /** The heap that a thread needs for a mesh of several hundred nodes. */
  private static final long HEAP_PER_THREAD_BYTES = 900L << 20;

  private static final int STEPS_PER_RUN = 1_000;
  private static final long REDRAW_MILLIS = 200;

  private final List<Variant> variants;
  private final List<Long> seeds;
  private final Consumer<String> progress;
  private final int total;
  private final AtomicIntegerArray steps;

  /** Prepares the runs. {@code progress} gets lines that overwrite each other. */
  public PolicyRuns(List<Variant> variants, List<Long> seeds, Consumer<String> progress) {
    this.variants = variants;
    this.seeds = seeds;
    this.progress = progress;
    total = variants.size() * seeds.size();
    steps = new AtomicIntegerArray(total);
  }

  /** Returns the number of cores, or fewer if the heap is small. */
  public static int defaultThreads() {
    Runtime runtime = Runtime.getRuntime();
    return (int)
        Math.max(
            1,
            Math.min(runtime.availableProcessors(), runtime.maxMemory() / HEAP_PER_THREAD_BYTES));
  }

  /**
   * Executes all runs, and reports each and then the summaries.
   *
   * @param csv the directory for CSV files; null for none
   */
  public List<PolicySummary> run(int threads, PolicyReport report, @Nullable Path csv)
      throws IOException {
    List<List<VariantRun>> all = new ArrayList<>();
    variants.forEach(variant -> all.add(new ArrayList<>()));
    ExecutorService pool = Executors.newFixedThreadPool(threads);
    try (RunFiles files = csv == null ? null : new RunFiles(csv)) {
      Deque<Future<Variant.Result>> started = new ArrayDeque<>();
      for (int number = 0; number < total; number++) {
        while (started.size() < Math.min(2L * threads, total - number)) {
          int next = number + started.size();
          started.add(pool.submit(() -> execute(next)));
        }
        Variant.Result result = await(started.remove(), number);
        all.get(number % variants.size()).add(result.run());
        report.onRun(result.run());
        if (files != null) {
          files.onRun(result);
        }
      }
      List<PolicySummary> summaries = PolicySummary.of(all);
      report.onEnd(summaries);
      if (files != null) {
        files.onEnd(summaries);
      }
      return summaries;
    } finally {
      pool.shutdownNow();
    }
  }

  private Variant.Result execute(int number) throws IOException {
    Variant variant = variants.get(number % variants.size());
    DoubleConsumer onStep =
        share -> {
          if (Thread.currentThread().isInterrupted()) {
            throw new IllegalStateException("another run failed");
          }
          steps.set(number, (int) (share * STEPS_PER_RUN));
        };
    Variant.Result result =
        variant.runner().run(variant, seeds.get(number / variants.size()), onStep);
    steps.set(number, STEPS_PER_RUN);
    return result;
  }

  private Variant.Result await(Future<Variant.Result> run, int number) throws IOException {
    String line = "";
    try {
      while (true) {
        try {
          return run.get(REDRAW_MILLIS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException stillRunning) {
          long done = IntStream.range(0, total).mapToLong(steps::get).sum();
          line =
              ProgressLine.of(
                  done, (long) total * STEPS_PER_RUN, number + " of " + total + " runs");
          progress.accept(line);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the runs were interrupted");
    } catch (ExecutionException e) {
      throw failure(Objects.requireNonNullElse(e.getCause(), e), number);
    } finally {
      progress.accept("\r" + " ".repeat(line.length()));
    }
  }

  private IOException failure(Throwable cause, int number) {
    if (cause instanceof IOException io) {
      return io;
    }
    String replay =
        variants.get(number % variants.size()).replay(seeds.get(number / variants.size()));
    if (cause instanceof AgentException || cause instanceof InputException) {
      return new IOException(cause.getMessage() + "\nreplay it with: " + replay, cause);
    }
    String why =
        cause instanceof OutOfMemoryError
            ? "the heap is full; lower --threads, or raise RHIZOME_HEAP"
            : cause
                + Stream.of(cause.getStackTrace())
                    .limit(5)
                    .map(frame -> "\n  at " + frame)
                    .collect(Collectors.joining());
    return new IOException("a run failed: " + why + "\nreplay it with: " + replay, cause);
  }
}
