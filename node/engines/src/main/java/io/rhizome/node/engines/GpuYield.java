// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.node.executor.devices.Gpu;
import java.util.List;

/**
 * Decides when the engines of this machine become the last choice, to leave its GPU to other work
 * such as a game: when it has been busy for a while without a request from this node. A state
 * machine in the time that it is given; not thread-safe.
 */
final class GpuYield {
  static final long DELAY_NANOS = 10_000_000_000L;
  private static final int BUSY_PERCENT = 50;
  private static final int IDLE_PERCENT = 20;

  /** The time over which the GPU's use by the node's own models is averaged. */
  private static final double AVERAGE_NANOS = 5e9;

  private double ownPercent;
  private long lastNanos;
  private boolean yielding;
  private long steadyNanos;

  GpuYield(long nowNanos) {
    steadyNanos = nowNanos;
    lastNanos = nowNanos;
  }

  /**
   * Returns the utilisation of the idlest card, because work for which one is enough leaves the
   * others free. Integrated GPUs count only on a machine without a card.
   */
  static int busyPercent(List<Gpu> gpus) {
    boolean hasCard = gpus.stream().anyMatch(gpu -> !gpu.sharesMemory());
    return gpus.stream()
        .filter(gpu -> gpu.sharesMemory() != hasCard)
        .mapToInt(Gpu::busyPercent)
        .min()
        .orElse(0);
  }

  /**
   * Takes the latest figures.
   *
   * @param busyPercent the share of time in which the GPU computes
   * @param running how many requests the engines have from this node
   * @param ownWork whether a model of the node computes on a GPU now; that share of the time is not
   *     other work
   * @return whether the engines get only requests that no other engine takes
   */
  boolean update(long nowNanos, int busyPercent, int running, boolean ownWork) {
    ownPercent +=
        ((ownWork ? 100 : 0) - ownPercent) * Math.min(1, (nowNanos - lastNanos) / AVERAGE_NANOS);
    lastNanos = nowNanos;
    double otherPercent = busyPercent - ownPercent;
    boolean change =
        yielding ? otherPercent < IDLE_PERCENT : otherPercent >= BUSY_PERCENT && running == 0;
    if (!change) {
      steadyNanos = nowNanos;
    } else if (nowNanos - steadyNanos >= DELAY_NANOS) {
      yielding = !yielding;
      steadyNanos = nowNanos;
    }
    return yielding;
  }
}
