// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.storage;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Chooses the idle models that make room for another. The value of a cached model is its expected
 * requests times its load time, divided by its memory. Pure functions.
 */
public final class CacheEviction {
  private static final double HALF_LIFE_NANOS = 600e9;

  private CacheEviction() {}

  /**
   * A loaded model that no request uses now.
   *
   * @param bytes its memory
   * @param loadNanos the time to load it again
   * @param expectedRequests its past requests, {@linkplain CacheEviction#decayed decayed}
   */
  public record Idle<K>(
      K id, long bytes, long loadNanos, double expectedRequests, long lastUseNanos) {
    private double worth() {
      return expectedRequests * Math.max(1, loadNanos) / Math.max(1, bytes);
    }
  }

  /**
   * The weight that a number of requests still has after some time. It halves every ten minutes.
   */
  public static double decayed(double requests, long ageNanos) {
    return requests * StrictMath.pow(0.5, Math.max(0, ageNanos) / HALF_LIFE_NANOS);
  }

  /**
   * The models to evict so that {@code neededBytes} are free; empty if all of them are not enough.
   */
  public static <K extends Comparable<K>> Optional<List<K>> plan(
      long neededBytes, long freeBytes, List<Idle<K>> idle, long nowNanos) {
    List<Idle<K>> leastWorthFirst = new ArrayList<>(idle);
    leastWorthFirst.sort(
        Comparator.<Idle<K>>comparingDouble(Idle::worth)
            .thenComparing(
                Comparator.comparingLong((Idle<K> m) -> nowNanos - m.lastUseNanos()).reversed())
            .thenComparing(Idle::id));
    long missing = neededBytes - freeBytes;
    List<Idle<K>> leaving = new ArrayList<>();
    for (Idle<K> next : leastWorthFirst) {
      if (missing <= 0) {
        break;
      }
      leaving.add(next);
      missing -= next.bytes();
    }
    if (missing > 0) {
      return Optional.empty();
    }
    // A large one may have made those before it unnecessary.
    for (int i = leaving.size() - 1; i >= 0; i--) {
      if (missing + leaving.get(i).bytes() <= 0) {
        missing += leaving.remove(i).bytes();
      }
    }
    return Optional.of(leaving.stream().map(Idle::id).toList());
  }
}
