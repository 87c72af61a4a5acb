// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import io.rhizome.store.Chunk;
import io.rhizome.store.ChunkIndex;
import io.rhizome.store.DamagedFileException;
import io.rhizome.store.Digest;
import io.rhizome.store.FileModelStore;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.Signers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads manifests and file chunks for peers. Exports only stored models with a trusted signer, and
 * schedules a repair if a file turns out to be damaged. Thread-safe.
 */
public final class ModelExports {
  private static final Logger LOG = LoggerFactory.getLogger(ModelExports.class);

  private final FileModelStore store;
  private final Inventory inventory;
  private final FileRepair repair;
  private final ModelOperationQueue operations;
  private final TransferCounters transfers;
  private final Signers signers;
  private final BooleanSupplier requestsWait;
  private final Set<Digest> repairing = ConcurrentHashMap.newKeySet();

  ModelExports(
      FileModelStore store,
      Inventory inventory,
      FileRepair repair,
      ModelOperationQueue operations,
      TransferCounters transfers,
      Signers signers,
      BooleanSupplier requestsWait) {
    this.store = store;
    this.inventory = inventory;
    this.repair = repair;
    this.operations = operations;
    this.transfers = transfers;
    this.signers = signers;
    this.requestsWait = requestsWait;
  }

  /** Returns a stored manifest, if its signer is currently trusted. */
  public Optional<SignedManifest> manifest(Digest id) {
    return inventory.get(id).filter(manifest -> manifest.trustedBy(signers));
  }

  /**
   * Returns a file's chunk index. Blocks on disk.
   *
   * @throws NoSuchFileException if no exported model contains the file
   */
  public ChunkIndex index(Digest file) throws IOException {
    requireOffered(file);
    return store.index(file);
  }

  /**
   * Reads a chunk and verifies its digest. Blocks on disk.
   *
   * @throws NoSuchFileException if no exported model contains the file
   * @throws DamagedFileException if the digest does not match
   */
  public ByteBuffer chunk(Digest file, Chunk chunk) throws IOException {
    requireOffered(file);
    try {
      ByteBuffer bytes = store.chunk(file, chunk);
      transfers.addServed(bytes.remaining());
      return bytes;
    } catch (DamagedFileException e) {
      // Either the peer requested a chunk that is not in the index, or the file is damaged.
      if (store.index(file).chunks().contains(chunk) && repairing.add(file)) {
        LOG.warn(
            "{}: verifying the file, and repairing it from peers if necessary", e.getMessage());
        var unused =
            operations
                .submit(
                    "repair of file " + file.shortName(),
                    () -> repair.verify(inventory.all(), file))
                .whenComplete((done, failure) -> repairing.remove(file));
      }
      throw e;
    }
  }

  /**
   * Returns whether inference requests are queued here, in which case peers slow their downloads.
   */
  public boolean requestsWait() {
    return requestsWait.getAsBoolean();
  }

  private void requireOffered(Digest file) throws NoSuchFileException {
    boolean offered =
        inventory.all().stream()
            .filter(m -> m.manifest().files().stream().anyMatch(f -> f.digest().equals(file)))
            .anyMatch(m -> m.trustedBy(signers));
    if (!offered) {
      throw new NoSuchFileException(file.toString());
    }
  }
}
