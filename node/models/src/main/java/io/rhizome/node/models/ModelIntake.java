// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import io.rhizome.node.models.download.ModelDownloads;
import io.rhizome.node.models.loading.StoreSpace;
import io.rhizome.node.models.store.Inventory;
import io.rhizome.node.models.support.BoundedWait;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelException.Code;
import io.rhizome.node.models.support.ModelOperationQueue;
import io.rhizome.store.BlobWriter;
import io.rhizome.store.Digest;
import io.rhizome.store.FileModelStore;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores several models and releases together, or none of them. The caller has their files, and has
 * checked their signatures. Nothing is loaded. Closing the intake deletes the files that were not
 * kept, and so does the next start. Blocks; not thread-safe.
 */
public final class ModelIntake implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ModelIntake.class);

  /** The models thread may be loading large models. */
  private static final Duration KEEP_LIMIT = Duration.ofHours(1);

  private final FileModelStore store;
  private final Inventory inventory;
  private final StoreSpace room;
  private final Releases releases;
  private final ModelDownloads downloads;
  private final ModelOperationQueue operations;
  private final List<SignedManifest> expected = new ArrayList<>();
  private final Set<Digest> missing = new HashSet<>();
  private long missingBytes;
  private @Nullable BlobWriter writer;

  /** A write that must succeed for the models to stay. */
  @FunctionalInterface
  public interface Commit {
    void run() throws IOException;
  }

  ModelIntake(
      FileModelStore store,
      Inventory inventory,
      StoreSpace room,
      Releases releases,
      ModelDownloads downloads,
      ModelOperationQueue operations) {
    this.store = store;
    this.inventory = inventory;
    this.room = room;
    this.releases = releases;
    this.downloads = downloads;
    this.operations = operations;
  }

  /** Adds a manifest. Throws {@code FULL} unless it fits beside the earlier ones. */
  public void expect(SignedManifest manifest) throws ModelException, IOException {
    store.retain(manifest);
    expected.add(manifest);
    room.awaitForTrial(manifest, missingBytes);
    for (Manifest.File file : manifest.manifest().files()) {
      if (!store.has(file) && missing.add(file.digest())) {
        missingBytes += file.bytes();
      }
    }
  }

  /**
   * Takes the next bytes of a file, and drops them if the store has it. Files come one by one.
   *
   * @throws DamagedFileException if they complete a file that is not the manifest's
   */
  public void write(Manifest.File file, ByteBuffer bytes) throws IOException {
    if (!missing.contains(file.digest())) {
      return;
    }
    BlobWriter open = writer == null ? store.begin(file) : writer;
    writer = open;
    open.write(bytes);
    if (open.written() == file.bytes()) {
      writer = null;
      open.commit();
      missing.remove(file.digest());
    }
  }

  /** Stores and advertises all manifests, and stops their downloads. */
  public void keep(Commit commit) throws ModelException {
    String what = "storing a bundle";
    try {
      var _ =
          BoundedWait.forResult(operations.submit(what, () -> keepAll(commit)), KEEP_LIMIT, what);
    } catch (ExecutionException e) {
      throw BoundedWait.cause(e) instanceof ModelException known
          ? known
          : new ModelException(Code.STORAGE, what + ": " + e.getMessage(), e);
    }
    for (SignedManifest each : expected) {
      var _ = downloads.cancel(each.manifest().name(), each.manifest().version(), false);
    }
  }

  /** Runs on the models thread. */
  private int keepAll(Commit commit) throws ModelException, IOException {
    List<SignedManifest> added = new ArrayList<>();
    try {
      for (SignedManifest each : expected) {
        if (inventory.get(each.id()).isPresent()) {
          inventory.replaceSignature(each);
        } else {
          room.make(each, 0);
          inventory.keep(each);
          added.add(each);
        }
      }
      commit.run();
      return added.size();
    } catch (ModelException | IOException | RuntimeException e) {
      for (SignedManifest each : added) {
        inventory.remove(each);
      }
      throw e;
    } finally {
      releases.publish();
    }
  }

  @Override
  public void close() {
    expected.forEach(store::release);
    try {
      if (writer != null) {
        writer.abort();
      }
      for (SignedManifest each : expected) {
        store.discard(each);
      }
    } catch (IOException e) {
      LOG.warn("files of an unfinished bundle stay until the next start: {}", e.getMessage());
    }
    expected.clear();
  }
}
