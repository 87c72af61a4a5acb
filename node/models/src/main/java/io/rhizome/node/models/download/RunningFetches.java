// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.download;

import io.rhizome.store.Digest;
import io.rhizome.store.FileModelStore;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The models and files that this node is fetching. Peers may download their verified parts, and the
 * store does not delete them. Thread-safe.
 */
public final class RunningFetches {
  private final FileModelStore store;
  private final List<SignedManifest> manifests = new CopyOnWriteArrayList<>();
  private final Map<Digest, FetchProgress> claims = new ConcurrentHashMap<>();
  private final Map<Digest, FileFetch> files = new ConcurrentHashMap<>();

  public RunningFetches(FileModelStore store) {
    this.store = store;
  }

  /** Adds a model; several fetches may add the same one. */
  void add(SignedManifest manifest) {
    store.retain(manifest);
    manifests.add(manifest);
  }

  void remove(SignedManifest manifest) {
    manifests.remove(manifest);
    store.release(manifest);
  }

  public List<SignedManifest> manifests() {
    return List.copyOf(manifests);
  }

  /** Claims a file, which only one fetch may write. Returns the fetch that was first, if any. */
  Optional<FetchProgress> claim(Digest file, FetchProgress claimant) {
    return Optional.ofNullable(claims.putIfAbsent(file, claimant));
  }

  /** Offers the chunks of a claimed file to peers, until {@link #unclaim}. */
  void share(Digest file, FileFetch fetch) {
    files.put(file, fetch);
  }

  void unclaim(Digest file) {
    files.remove(file);
    claims.remove(file);
  }

  /** The disk space that a file will still take. */
  long missingBytes(Manifest.File file) throws IOException {
    FetchProgress claimant = claims.get(file.digest());
    return store.has(file) ? 0 : file.bytes() - (claimant == null ? 0 : claimant.fileBytes());
  }

  /** The disk space that earlier or running downloads of a model's files have taken already. */
  long resumableBytes(SignedManifest manifest) throws IOException {
    long bytes = 0;
    for (Manifest.File file : manifest.manifest().files()) {
      bytes += store.resumableBytes(file);
    }
    return bytes;
  }

  public Optional<FileFetch> shared(Digest file) {
    return Optional.ofNullable(files.get(file));
  }
}
