// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Predicts whether loading a model pushes another out of an engine's memory. Engines do not tell
 * their room, so this class learns it from the loads that did. Not thread-safe.
 *
 * <p>All sizes are those of the models' files. If a model of 5 GB has replaced one of 4 GB, any set
 * of 9 GB or more is expected to overflow, until the engine is seen to hold such a set.
 */
public final class EngineMemory {
  /** A model that was used this recently will probably be used again. */
  private static final long RECENT_NANOS = 120_000_000_000L;

  /** An engine may unload a model by itself after this long without a request. */
  private static final long KEEP_ALIVE_NANOS = 270_000_000_000L;

  private final Map<String, Long> usedNanos = new TreeMap<>();
  private Map<String, Long> loaded = new TreeMap<>();
  private long overflowBytes;
  private @Nullable Loading loading;

  /** A load that was asked for, with the models that should outlast it. */
  private record Loading(String model, List<String> kept, long totalBytes) {}

  /** Continues with an earlier {@link #overflowBytes}. */
  public EngineMemory(long overflowBytes) {
    this.overflowBytes = overflowBytes;
  }

  /** The least total size that did not fit; 0 if all has fitted. */
  public long overflowBytes() {
    return overflowBytes;
  }

  /** Records that a model was used, by the mesh or by another client of the engine. */
  public void onUsed(long nowNanos, String model) {
    usedNanos.put(model, nowNanos);
  }

  /** Records a request for a model that is not loaded. */
  public void onLoading(long nowNanos, String model, long sizeBytes) {
    loading = new Loading(model, usedWithin(nowNanos, KEEP_ALIVE_NANOS), loadedBytes() + sizeBytes);
  }

  /** Takes the sizes of the models that the engine has in memory now. */
  public void onLoaded(Map<String, Long> sizes) {
    loaded = new TreeMap<>(sizes);
    usedNanos.keySet().retainAll(loaded.keySet());
    Loading asked = loading;
    if (asked != null && loaded.containsKey(asked.model())) {
      loading = null;
      if (!loaded.keySet().containsAll(asked.kept())) {
        overflowBytes =
            overflowBytes == 0 ? asked.totalBytes() : Math.min(overflowBytes, asked.totalBytes());
      }
    }
    if (loaded.size() > 1 && loadedBytes() >= overflowBytes) {
      overflowBytes = 0;
    }
  }

  /**
   * Returns the recently used models of which a load would push at least one out; empty if there is
   * room, or if the others make enough.
   *
   * @param capacityBytes the size of the memory; 0 if it is unknown
   */
  public List<String> displacedBy(long nowNanos, long sizeBytes, long capacityBytes) {
    List<String> recent = usedWithin(nowNanos, RECENT_NANOS);
    long total =
        sizeBytes + recent.stream().mapToLong(model -> loaded.getOrDefault(model, 0L)).sum();
    boolean overflows =
        (overflowBytes > 0 && total >= overflowBytes)
            || (capacityBytes > 0 && total > capacityBytes);
    return overflows ? recent : List.of();
  }

  private List<String> usedWithin(long nowNanos, long nanos) {
    return usedNanos.entrySet().stream()
        .filter(use -> loaded.containsKey(use.getKey()) && nowNanos - use.getValue() < nanos)
        .map(Map.Entry::getKey)
        .toList();
  }

  private long loadedBytes() {
    return loaded.values().stream().mapToLong(Long::longValue).sum();
  }
}
