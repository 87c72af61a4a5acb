// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/**
 * The complete state of a {@link PolicyMachine}, from which it can be restored. Immutable.
 *
 * @param snapshot the current resources
 * @param records the recent records, oldest first; the last has the snapshot's version
 * @param origins the origin of each resource, and the tombstones; empty unless the mesh is
 *     protected
 */
public record PolicyImage(
    PolicySnapshot snapshot, List<PolicyRecord> records, SortedMap<ResourceKey, Origin> origins) {
  /** The state before the first write. */
  public static final PolicyImage EMPTY = new PolicyImage(PolicySnapshot.EMPTY, List.of());

  public PolicyImage {
    records = List.copyOf(records);
    origins = Collections.unmodifiableSortedMap(new TreeMap<>(origins));
  }

  /** Creates an image without origins. */
  public PolicyImage(PolicySnapshot snapshot, List<PolicyRecord> records) {
    this(snapshot, records, Collections.emptySortedMap());
  }

  /** Returns whether release 0.4 stored this copy of a protected policy. */
  public boolean lacksOrigins() {
    return snapshot.isProtected() && origins.isEmpty();
  }

  /** Returns whether this is a later version, or another form of the same version. */
  public boolean replaces(PolicyImage other) {
    return snapshot.replaces(other.snapshot)
        || (snapshot.version() == other.snapshot.version()
            && other.lacksOrigins()
            && !origins.isEmpty());
  }

  /** Returns the resources and origins of some keys, without the records. */
  public PolicyImage select(Predicate<ResourceKey> keys) {
    SortedMap<ResourceKey, Resource> resources = new TreeMap<>(snapshot.resources());
    SortedMap<ResourceKey, Origin> kept = new TreeMap<>(origins);
    resources.keySet().removeIf(keys.negate());
    kept.keySet().removeIf(keys.negate());
    return new PolicyImage(new PolicySnapshot(snapshot.version(), resources), List.of(), kept);
  }

  /**
   * Returns the record after the given version, or empty if it was evicted or does not exist yet.
   */
  public Optional<PolicyRecord> recordAfter(long version) {
    long index = records.isEmpty() ? -1 : version + 1 - records.get(0).version();
    return index < 0 || index >= records.size()
        ? Optional.empty()
        : Optional.of(records.get((int) index));
  }

  /** Counts the {@linkplain PolicyRecord#blank blank} versions since the last change. */
  public int countTrailingBlanks() {
    int count = 0;
    while (count < records.size() && records.get(records.size() - 1 - count).isBlank()) {
      count++;
    }
    return count;
  }

  /** Returns the records that are encoded. The last one gives the version even if it is blank. */
  List<PolicyRecord> recordsWithoutBlanks() {
    return records.stream()
        .filter(record -> !record.isBlank() || record.version() == snapshot.version())
        .toList();
  }

  /** Reverses {@link #recordsWithoutBlanks}. */
  PolicyImage withBlanks() {
    if (!snapshot.lacksFarNodes() || records.isEmpty()) {
      return this;
    }
    Map<Long, PolicyRecord> known = new HashMap<>();
    records.forEach(record -> known.put(record.version(), record));
    long last = Math.max(0, snapshot.version());
    long first = Math.max(records.get(0).version(), last - PolicyLimits.MAX_RECORDS + 1);
    return new PolicyImage(
        snapshot,
        LongStream.rangeClosed(first, last)
            .mapToObj(version -> known.getOrDefault(version, PolicyRecord.blank(version)))
            .toList(),
        origins);
  }

  /** Returns this image with further resources and their origins. Its own ones take precedence. */
  public PolicyImage withMissing(PolicyImage more) {
    SortedMap<ResourceKey, Resource> resources = new TreeMap<>(snapshot.resources());
    SortedMap<ResourceKey, Origin> signed = new TreeMap<>(origins);
    more.snapshot
        .resources()
        .forEach((key, resource) -> {
          if (resources.putIfAbsent(key, resource) == null) {
            signed.compute(key, (same, tombstone) -> more.origins.get(key));
          }
        });
    return new PolicyImage(new PolicySnapshot(snapshot.version(), resources), records, signed);
  }

  /** Returns whether a change after the given version is a deletion, or has been evicted. */
  public boolean mayDeleteAfter(long version) {
    for (long at = version; at < snapshot.version(); at++) {
      Optional<PolicyRecord> next = recordAfter(at);
      if (next.isEmpty() || next.get().changes().stream().anyMatch(one -> one.body() == null)) {
        return true;
      }
    }
    return false;
  }
}
