// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/** Exponentially weighted rates by model version, such as requests a second. Not thread-safe. */
public final class MovingRates {
  /** The most versions that are tracked. Further ones are ignored until others fade. */
  public static final int MAX_KEYS = 4_096;

  private static final double WINDOW_SECONDS = 5;

  /** The rate at which a version is forgotten: about half a minute after a single request. */
  private static final double MIN_RATE = 5e-4;

  private final Map<VersionKey, Double> rates = new LinkedHashMap<>();
  private long updatedNanos;

  /** Rates that are all zero at that time. */
  public MovingRates(long nowNanos) {
    updatedNanos = nowNanos;
  }

  /** Takes the amounts that were counted since the last update. */
  public void update(long nowNanos, Map<VersionKey, Double> amounts) {
    double seconds = Math.max(1, nowNanos - updatedNanos) / 1e9;
    updatedNanos = nowNanos;
    double kept = StrictMath.exp(-seconds / WINDOW_SECONDS);
    rates.replaceAll((key, rate) -> rate * kept);
    rates.values().removeIf(rate -> rate < MIN_RATE);
    amounts.forEach((key, amount) -> {
      if (amount > 0 && (rates.size() < MAX_KEYS || rates.containsKey(key))) {
        rates.merge(key, (1 - kept) * amount / seconds, Double::sum);
      }
    });
  }

  /** A live view of the amounts a second. */
  public Map<VersionKey, Double> perSecond() {
    return Collections.unmodifiableMap(rates);
  }
}
