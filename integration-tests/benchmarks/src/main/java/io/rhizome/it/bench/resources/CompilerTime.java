// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.resources;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The CPU time of the JIT compilers of some processes. HotSpot stops idle compiler threads, so the
 * last reading of each thread is kept. Not thread-safe.
 */
public final class CompilerTime {
  private final List<Long> pids;
  private final Map<Path, Double> secondsByThread = new HashMap<>();

  /** Tracks the given processes. */
  public CompilerTime(List<Long> pids) {
    this.pids = List.copyOf(pids);
  }

  /** Returns the total so far, which never decreases. */
  public double seconds() throws IOException {
    for (long pid : pids) {
      secondsByThread.putAll(ProcessCounters.compilerSeconds(pid));
    }
    return secondsByThread.values().stream().mapToDouble(Double::doubleValue).sum();
  }
}
