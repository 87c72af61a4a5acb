// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.rhizome.it.Checkout;
import io.rhizome.it.NativeLibrary;
import io.rhizome.it.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Slows a node's model executions by a factor of 50 on demand. Gossip, connections and load reports
 * are unaffected. A preloaded C library extends the waits of the executor threads, and a timer
 * model does nothing but wait.
 */
final class SlowRuns {
  static final int FACTOR = 50;

  /** The thread name prefix, truncated to the 15 characters that Linux stores. */
  private static final String THREADS = "rhizome-executo";

  private final Path library;

  private SlowRuns(Path library) {
    this.library = library;
  }

  /** Builds the library in a directory. Requires a C compiler. */
  static SlowRuns build(Checkout checkout, Path directory)
      throws IOException, InterruptedException {
    return new SlowRuns(NativeLibrary.build(checkout, "slowruns", directory));
  }

  /** Preloads the library at the node's next start. */
  void prepare(NodeProcess node) {
    node.setEnvironment("LD_PRELOAD", library.toString());
    node.setEnvironment("SLOW_RUNS_FILE", mark(node).toString());
    node.setEnvironment("SLOW_RUNS_THREADS", THREADS);
    node.setEnvironment("SLOW_RUNS_FACTOR", Integer.toString(FACTOR));
  }

  private Path mark(NodeProcess node) {
    return library.resolveSibling("slow-" + node.name());
  }

  /** Starts slowing the node's executions. */
  void begin(NodeProcess node) throws IOException {
    Files.createFile(mark(node));
  }

  /** Restores normal execution times. */
  void end(NodeProcess node) throws IOException {
    Files.deleteIfExists(mark(node));
  }
}
