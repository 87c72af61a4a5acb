// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.devices;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The generations of a machine's NVIDIA driver and cards, which decide the libraries that can run.
 *
 * @param driver the driver's major version, such as 570; 0 if it is unknown
 * @param capabilities each card's major compute capability, such as 12 for an RTX 5090; empty if
 *     unknown
 */
public record CudaSupport(int driver, List<Integer> capabilities) {
  public static final CudaSupport UNKNOWN = new CudaSupport(0, List.of());

  /** Asks the driver, if one is installed. Blocks. */
  public static CudaSupport read(Map<String, String> environment)
      throws IOException, InterruptedException {
    Optional<NvidiaSmi> program = NvidiaSmi.find(environment);
    return program.isPresent() ? program.get().readSupport() : UNKNOWN;
  }

  /** Returns whether all cards are known to lie outside a range of capabilities. */
  public boolean hasNoCardBetween(int oldest, int newest) {
    return !capabilities.isEmpty()
        && capabilities.stream().allMatch(each -> each < oldest || each > newest);
  }
}
