// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import java.util.List;

/**
 * The measured capacity of a node.
 *
 * @param cores the number of requests that it runs at once
 * @param evictableBytes the memory of loaded models that may be evicted for another
 * @param freeGpuBytes the free memory of its emptiest GPU; 0 without a GPU
 * @param freeSlots the number of further model versions that its store takes
 * @param watts its power draw now; 0 if unknown
 * @param wattsPerCopy the draw that another busy copy adds; 0 if unknown
 */
public record NodeResources(
    int cores,
    long freeMemoryBytes,
    long evictableBytes,
    long freeGpuBytes,
    long freeDiskBytes,
    int freeSlots,
    List<String> engines,
    double watts,
    double wattsPerCopy) {
  /** The resources of a node that does not report. */
  public static final NodeResources NONE = new NodeResources(1, 0, 0, 0, 0, 0, List.of(), 0, 0);

  public NodeResources {
    cores = Math.max(1, cores);
    engines = List.copyOf(engines);
  }

  /** The resources that are left after a move that adds a copy. */
  NodeResources after(Move move, boolean hasFiles) {
    boolean loads = move.action() == Move.Action.LOAD || move.action() == Move.Action.FETCH;
    long memory = loads ? move.profile().memoryBytes() : 0;
    return new NodeResources(
        cores,
        freeMemoryBytes - (move.onGpu() ? 0 : memory),
        evictableBytes,
        freeGpuBytes - (move.onGpu() ? memory : 0),
        freeDiskBytes - (hasFiles ? 0 : move.profile().fileBytes()),
        freeSlots - (hasFiles ? 0 : 1),
        engines,
        watts,
        wattsPerCopy);
  }
}
