// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.Batching;
import io.rhizome.node.executor.GgufOptions;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Caches each model's measured memory and batching, also after it is unloaded. Thread-safe.
 *
 * <p>Concurrent requests distort the memory measurement. It is therefore clamped between the
 * model's file size and {@value #MAX_FILE_MULTIPLE} times that size plus a constant.
 */
final class TrialResults {
  private static final int MAX_FILE_MULTIPLE = 4;
  private static final long MAX_OVERHEAD_BYTES = 64 << 20;

  /** Loading temporarily needs an extra half of the file size. */
  private static final int LOAD_OVERHEAD_DIVISOR = 2;

  /** A load may borrow this much of that from the reserve for requests. */
  private static final long BORROWED_BYTES = 64 << 20;

  private static final int MAX_KEPT = 1_024;

  private record Key(Digest id, boolean onGpu) {}

  private record Result(long bytes, Map<String, String> parameters, Batching batching) {}

  private final Map<Key, Result> results =
      Collections.synchronizedMap(
          new LinkedHashMap<>() {
            private static final long serialVersionUID = 1L;

            @Override
            protected boolean removeEldestEntry(Map.Entry<Key, Result> eldest) {
              return size() > MAX_KEPT;
            }
          });

  /**
   * Records the measurements of a load.
   *
   * @param grownBytes the growth of the device's used memory during the load
   */
  void add(Digest id, Manifest model, Device device, long grownBytes, Batching batching) {
    long files = FreeMemory.fileBytes(model);
    long most = MAX_FILE_MULTIPLE * files + MAX_OVERHEAD_BYTES;
    long bytes = Math.max(files, Math.min(most, grownBytes));
    results.put(new Key(id, device.isGpu()), new Result(bytes, model.parameters(), batching));
  }

  /** Returns the bytes that a load needs besides the reserve for requests. */
  long neededMemory(Digest id, Manifest model, Device device) {
    Result known = results.get(new Key(id, device.isGpu()));
    long kept = known == null ? FreeMemory.estimate(model) : known.bytes();
    return device.isGpu() || GgufOptions.isGguf(model)
        ? kept
        : kept + Math.max(0, FreeMemory.fileBytes(model) / LOAD_OVERHEAD_DIVISOR - BORROWED_BYTES);
  }

  /** Returns the decision of the last load, unless a Placement has changed the parameters since. */
  Optional<Batching> batching(Digest id, Manifest model, Device device) {
    return Optional.ofNullable(results.get(new Key(id, device.isGpu())))
        .filter(known -> known.parameters().equals(model.parameters()))
        .map(Result::batching);
  }
}
