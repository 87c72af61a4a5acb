// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment;

import java.util.List;
import java.util.function.Consumer;

/**
 * A measurement under virtual time. The same seed gives the same readings, except those taken from
 * a {@link Meter}. Not thread-safe, but different experiments may run in parallel.
 */
public interface Experiment {
  /** Runs the experiment and returns its readings. */
  List<Reading> run(long seed, Consumer<String> progress);
}
