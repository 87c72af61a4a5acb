// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.stage;

import java.util.List;
import java.util.Map;

/**
 * A use of the mesh during a storm, with the promises that it checks. It reports what must never
 * happen at once, with {@link World#violation}, and what must hold in the end with {@link #unmet}.
 */
public interface Activity {
  /** Prepares the started mesh, before any fault. */
  default void setUp() throws Exception {}

  /** Works in a thread of its own while {@link Stage#isStormy}, and perhaps a little longer. */
  default void run() throws Exception {}

  /**
   * Returns the evidence of each promise that does not hold yet, now that all faults are over. Is
   * asked until it returns nothing, or the time for recovery has passed.
   */
  default List<String> unmet() throws Exception {
    return List.of();
  }

  /** The faults of the stand-ins that this activity runs, by their names. */
  default Map<String, Fault> faults() {
    return Map.of();
  }
}
