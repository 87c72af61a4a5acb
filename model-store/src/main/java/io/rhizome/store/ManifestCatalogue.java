// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A bounded index of the known manifests by model name and version. Thread-safe; returned lists are
 * copies.
 */
public final class ManifestCatalogue {
  private final int maxManifests;
  private final SortedMap<String, NavigableMap<ModelVersion, SignedManifest>> models =
      new TreeMap<>();
  private final SortedMap<Digest, SignedManifest> byId = new TreeMap<>();

  /** Creates an empty catalogue with the given capacity, at least 1. */
  public ManifestCatalogue(int maxManifests) {
    if (maxManifests < 1) {
      throw new IllegalArgumentException("maxManifests must be at least 1: " + maxManifests);
    }
    this.maxManifests = maxManifests;
  }

  /** Adds a manifest if absent. Throws {@link IllegalStateException} if the catalogue is full. */
  public synchronized void add(SignedManifest manifest) {
    if (byId.containsKey(manifest.id())) {
      return;
    }
    if (byId.size() >= maxManifests) {
      throw new IllegalStateException(
          "the catalogue is full at " + maxManifests + " manifests; remove models not needed");
    }
    byId.put(manifest.id(), manifest);
    models
        .computeIfAbsent(manifest.manifest().name(), name -> new TreeMap<>())
        .put(manifest.version(), manifest);
  }

  /** Replaces a manifest with the same one under another signature. Readers see no gap. */
  public synchronized void replace(SignedManifest manifest) {
    remove(manifest.id());
    add(manifest);
  }

  /** Removes a manifest if present. */
  public synchronized void remove(Digest id) {
    SignedManifest removed = byId.remove(id);
    if (removed == null) {
      return;
    }
    String name = removed.manifest().name();
    NavigableMap<ModelVersion, SignedManifest> versions = models.get(name);
    if (versions != null) {
      versions.remove(removed.version());
      if (versions.isEmpty()) {
        models.remove(name);
      }
    }
  }

  /** The manifest of that id. */
  public synchronized Optional<SignedManifest> get(Digest id) {
    return Optional.ofNullable(byId.get(id));
  }

  /** The newest version of a model. */
  public synchronized Optional<SignedManifest> newest(String name) {
    NavigableMap<ModelVersion, SignedManifest> versions = models.get(name);
    return versions == null ? Optional.empty() : Optional.of(versions.lastEntry().getValue());
  }

  /**
   * Finds a version by counter, or the newest for 0. {@link ModelVersion} breaks ties between equal
   * counters.
   */
  public synchronized Optional<SignedManifest> find(String name, long counter) {
    return counter == 0
        ? newest(name)
        : versions(name).stream()
            .filter(manifest -> manifest.manifest().version() == counter)
            .reduce((older, newer) -> newer);
  }

  /** All versions of a model, oldest first. */
  public synchronized List<SignedManifest> versions(String name) {
    NavigableMap<ModelVersion, SignedManifest> versions = models.get(name);
    return versions == null ? List.of() : List.copyOf(versions.values());
  }

  /** All manifests, by name, oldest version first. */
  public synchronized List<SignedManifest> all() {
    List<SignedManifest> all = new ArrayList<>(byId.size());
    models.values().forEach(versions -> all.addAll(versions.values()));
    return List.copyOf(all);
  }
}
