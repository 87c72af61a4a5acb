// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.resources;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Tracks the CPU use of the JIT compilers in the nodes and in this process. Active compilers
 * distort measurements: code is not yet optimized and competes with them for cores. Not
 * thread-safe.
 */
public final class JitActivity {
  /** The compiler load, in cores, at or below which warm-up is complete. */
  public static final double IDLE_CORES = 0.1;

  private final CompilerTime compilers;
  private double seconds;
  private long nanos;

  /** Starts tracking the given processes and the current one. */
  public JitActivity(List<Long> pids) throws IOException {
    List<Long> all = new ArrayList<>(pids);
    all.add(ProcessHandle.current().pid());
    this.compilers = new CompilerTime(all);
    var _ = coresSinceLast();
  }

  /** A workload that triggers JIT compilation. */
  public interface WarmUpRound {
    /**
     * Runs one warm-up round.
     *
     * @param number the round number, starting at 1
     * @return a label for the progress line
     */
    String run(int number) throws IOException, InterruptedException;
  }

  /** Repeats the workload until the compilers are nearly idle, at most {@code maxRounds} times. */
  public void warmUpUntilIdle(int maxRounds, WarmUpRound warmUp)
      throws IOException, InterruptedException {
    double cores = 1;
    for (int i = 1; i <= maxRounds && cores > IDLE_CORES; i++) {
      String label = warmUp.run(i);
      cores = coresSinceLast();
      System.out.printf("  %s: compilers used %.2f cores%n", label, cores);
    }
  }

  /** Returns the mean number of cores that the compilers used since the previous call. */
  public double coresSinceLast() throws IOException {
    double before = seconds;
    long from = nanos;
    seconds = compilers.seconds();
    nanos = System.nanoTime();
    return (seconds - before) / ((nanos - from) / 1e9);
  }
}
