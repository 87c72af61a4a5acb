// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.devices;

import java.io.IOException;
import java.util.List;

/** A driver or a runtime that lists GPUs. A memory size of 0 means that it does not know it. */
@FunctionalInterface
public interface GpuSource {
  /**
   * Lists the GPUs. Blocks. Returns an empty list if the source is not installed.
   *
   * @throws IOException if it is installed and fails; the message has its own words
   */
  List<Gpu> read() throws IOException, InterruptedException;

  /** Makes the next {@link #read} measure again, if the source keeps its answer. */
  default void expire() {}
}
