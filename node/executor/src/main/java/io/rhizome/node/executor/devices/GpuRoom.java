// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.devices;

import java.util.Map;
import java.util.Set;

/**
 * The facts about GPUs that only the caller of a load knows, by the GPUs' numbers.
 *
 * @param evictableBytes the memory that other models would give up for this one
 * @param failed the GPUs on which this model has just failed
 */
public record GpuRoom(Map<Integer, Long> evictableBytes, Set<Integer> failed) {
  /** No model makes room, and no GPU has failed. */
  public static final GpuRoom AS_IS = new GpuRoom(Map.of(), Set.of());
}
