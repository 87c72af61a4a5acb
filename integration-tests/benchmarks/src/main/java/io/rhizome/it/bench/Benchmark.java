// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import io.rhizome.it.Checkout;
import java.io.IOException;
import java.util.List;

/** A benchmark that {@code deploy/bench} can run. */
public interface Benchmark {
  /** Returns the name used on the command line. */
  String name();

  /** Returns the lines that describe the method. Available before the run. */
  List<String> method();

  /** Runs the benchmark, printing its progress and a final table. */
  Result run(Checkout checkout) throws IOException, InterruptedException;
}
