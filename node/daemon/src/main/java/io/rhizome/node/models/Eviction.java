// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import io.rhizome.store.Digest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Selects the idle models to evict, lowest value per byte first. Pure functions. */
final class Eviction {
  private Eviction() {}

  /**
   * A loaded model without active requests.
   *
   * @param bytes the model's memory use
   * @param loadNanos the time needed to reload it
   * @param expectedRequests the expected demand, on the same scale for all models
   * @param lastUseNanos the time of the last request
   */
  record Idle(Digest id, long bytes, long loadNanos, double expectedRequests, long lastUseNanos) {
    /** The expected load time saved per byte by keeping the model loaded. */
    private double worth() {
      return expectedRequests * Math.max(1, loadNanos) / Math.max(1, bytes);
    }
  }

  /**
   * Returns a minimal set of models whose eviction raises {@code freeBytes} to {@code neededBytes},
   * or empty if evicting all is not enough.
   *
   * @param nowNanos on the scale of {@link Idle#lastUseNanos}
   */
  static Optional<List<Digest>> plan(
      long neededBytes, long freeBytes, List<Idle> idle, long nowNanos) {
    List<Idle> leastWorthFirst = new ArrayList<>(idle);
    leastWorthFirst.sort(
        Comparator.comparingDouble(Idle::worth)
            .thenComparing(
                Comparator.comparingLong((Idle m) -> nowNanos - m.lastUseNanos()).reversed())
            .thenComparing(Idle::id));
    long missing = neededBytes - freeBytes;
    List<Idle> victims = new ArrayList<>();
    for (Idle next : leastWorthFirst) {
      if (missing <= 0) {
        break;
      }
      victims.add(next);
      missing -= next.bytes();
    }
    if (missing > 0) {
      return Optional.empty();
    }
    // Evicting a large model may make earlier choices unnecessary.
    for (int i = victims.size() - 1; i >= 0; i--) {
      if (missing + victims.get(i).bytes() <= 0) {
        missing += victims.remove(i).bytes();
      }
    }
    return Optional.of(victims.stream().map(Idle::id).toList());
  }
}
