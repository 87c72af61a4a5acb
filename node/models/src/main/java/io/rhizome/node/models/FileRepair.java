// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import io.rhizome.node.models.FileVerification.State;
import io.rhizome.node.models.download.ModelDownloads;
import io.rhizome.node.models.download.ModelFetcher;
import io.rhizome.node.models.store.Inventory;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelOperationQueue.Work;
import io.rhizome.store.DamagedFileException;
import io.rhizome.store.Digest;
import io.rhizome.store.FileModelStore;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies stored files against their digests and refetches damaged ones from peers, on the threads
 * of downloads. Thread-safe.
 */
final class FileRepair {
  private static final Logger LOG = LoggerFactory.getLogger(FileRepair.class);

  private final FileModelStore store;
  private final Inventory inventory;
  private final ModelFetcher fetch;
  private final ModelDownloads downloads;
  private final Set<Digest> scheduled = ConcurrentHashMap.newKeySet();

  FileRepair(
      FileModelStore store, Inventory inventory, ModelFetcher fetch, ModelDownloads downloads) {
    this.store = store;
    this.inventory = inventory;
    this.fetch = fetch;
    this.downloads = downloads;
  }

  /** Verifies all files of some models, and repairs what it can. */
  CompletableFuture<List<FileVerification>> verify(Work<List<SignedManifest>> models) {
    return downloads.submit("verification", () -> verify(models.run(), file -> true));
  }

  /** Verifies a file that does not match its chunk index, unless that is under way. */
  void schedule(Digest digest, DamagedFileException sign) {
    if (scheduled.add(digest)) {
      LOG.warn(
          "{}: verifying the file, and repairing it from peers if necessary", sign.getMessage());
      var _ =
          downloads
              .submit("repair of file " + digest.shortName(), () -> repair(digest))
              .whenComplete((done, failure) -> scheduled.remove(digest));
    }
  }

  private List<FileVerification> repair(Digest digest) throws ModelException, IOException {
    List<FileVerification> found = verify(inventory.all(), file -> file.digest().equals(digest));
    if (found.stream().allMatch(file -> file.state() == State.SOUND)) {
      // The file is sound, so its index is wrong.
      store.deleteIndex(digest);
    }
    return found;
  }

  private List<FileVerification> verify(List<SignedManifest> models, Predicate<Manifest.File> which)
      throws ModelException, IOException {
    List<FileVerification> verified = new ArrayList<>();
    for (SignedManifest manifest : models) {
      for (Manifest.File file : manifest.manifest().files()) {
        // A model may be removed meanwhile, and must not be fetched again.
        if (which.test(file) && inventory.get(manifest.id()).isPresent()) {
          verified.add(verify(manifest, file));
        }
      }
    }
    return verified;
  }

  private FileVerification verify(SignedManifest manifest, Manifest.File file)
      throws ModelException, IOException {
    try {
      store.verify(file);
      return new FileVerification(manifest, file, State.SOUND, "");
    } catch (DamagedFileException | NoSuchFileException e) {
      LOG.warn("file '{}' of {} is to be repaired: {}", file.name(), manifest, e.getMessage());
    }
    try {
      fetch.file(manifest, file);
      return new FileVerification(manifest, file, State.REPAIRED, "");
    } catch (ModelException e) {
      if (Thread.currentThread().isInterrupted()) {
        throw e;
      }
      return new FileVerification(manifest, file, State.DAMAGED, String.valueOf(e.getMessage()));
    }
  }
}
