// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import io.rhizome.gossip.Residency;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.models.download.ModelFetcher;
import io.rhizome.node.models.loading.GpuClaim;
import io.rhizome.node.models.loading.ModelLoader;
import io.rhizome.node.models.loading.StoreSpace;
import io.rhizome.node.models.loading.VerifyingLoader;
import io.rhizome.node.models.store.Inventory;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelException.Code;
import io.rhizome.store.BlobWriter;
import io.rhizome.store.DamagedFileException;
import io.rhizome.store.Digest;
import io.rhizome.store.FileModelStore;
import io.rhizome.store.Manifest;
import io.rhizome.store.ModelVersion;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.Signers;
import io.rhizome.store.release.Release;
import java.io.IOException;
import java.util.List;
import java.util.NavigableSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Validates and stores pushed models. A rejected push leaves nothing behind. Blocks. */
final class ModelImport {
  private static final Logger LOG = LoggerFactory.getLogger(ModelImport.class);

  private final FileModelStore store;
  private final Inventory inventory;
  private final StoreSpace room;
  private final ModelFetcher fetcher;
  private final ModelLoader loader;
  private final VerifyingLoader engine;
  private final Signers signers;
  private final Predicate<String> isEngineModel;
  private volatile Supplier<Stream<Residency>> absentCopies = Stream::empty;

  ModelImport(
      FileModelStore store,
      Inventory inventory,
      StoreSpace room,
      ModelFetcher fetcher,
      ModelLoader loader,
      VerifyingLoader engine,
      Signers signers,
      Predicate<String> isEngineModel) {
    this.store = store;
    this.inventory = inventory;
    this.room = room;
    this.fetcher = fetcher;
    this.loader = loader;
    this.engine = engine;
    this.signers = signers;
    this.isEngineModel = isEngineModel;
  }

  void setAbsentCopies(Supplier<Stream<Residency>> copies) {
    absentCopies = copies;
  }

  /** Validates the manifest and opens a writer for one of its files. Thread-safe. */
  BlobWriter stage(SignedManifest manifest, Manifest.File file) throws ModelException {
    requireAcceptable(manifest);
    engine.requireEngine(manifest);
    room.awaitForTrial(manifest, 0);
    if (!manifest.manifest().files().contains(file)) {
      throw new ModelException(Code.INVALID, manifest + " has no file '" + file.name() + "'");
    }
    try {
      return store.begin(file);
    } catch (IOException e) {
      throw new ModelException(Code.STORAGE, "push of " + manifest + ": " + e.getMessage(), e);
    }
  }

  /**
   * Commits the staged files, loads the model, and stores it only if it loads and passes the check.
   * Runs on the models thread.
   *
   * @return false, without any effect, if the model is already stored
   */
  boolean commitAndLoad(
      SignedManifest manifest, List<BlobWriter> staged, ModelTrials.@Nullable Trial<?> check)
      throws ModelException, IOException {
    requireAcceptable(manifest);
    if (inventory.get(manifest.id()).isPresent()) {
      return false;
    }
    // The staged files have taken their room on disk already.
    room.makeForTrial(manifest, -staged.stream().mapToLong(BlobWriter::written).sum());
    boolean kept = false;
    try {
      for (BlobWriter file : staged) {
        file.commit();
      }
      requireFiles(manifest);
      loader.load(manifest, inventory.device(manifest), GpuClaim.BY_HAND, progress -> {});
      if (check != null) {
        var _ = check.run(manifest);
      }
      takeRoom(manifest);
      inventory.keep(manifest);
      kept = true;
    } catch (DamagedFileException e) {
      throw new ModelException(Code.INVALID, "push of " + manifest + ": " + e.getMessage(), e);
    } finally {
      if (!kept) {
        rollBack(manifest);
      }
    }
    return true;
  }

  /** Deletes the old versions whose room the model borrowed. They may share files with it. */
  private void takeRoom(SignedManifest manifest) throws ModelException, IOException {
    store.retain(manifest);
    try {
      room.make(manifest, 0);
    } finally {
      store.release(manifest);
    }
  }

  static void abort(List<BlobWriter> staged) {
    for (BlobWriter file : staged) {
      try {
        file.abort();
      } catch (IOException e) {
        LOG.warn("a partial file stays until the next start: {}", e.getMessage());
      }
    }
  }

  /**
   * Cleans up after a rejected push. Files that cannot be deleted now are deleted at the next
   * start.
   */
  private void rollBack(SignedManifest manifest) {
    try {
      engine.unload(manifest);
      store.discard(manifest);
    } catch (ModelException | IOException e) {
      LOG.warn("{} was rejected, and its cleanup failed: {}", manifest, e.getMessage());
    }
  }

  private void requireFiles(SignedManifest manifest) throws ModelException, IOException {
    for (Manifest.File file : manifest.manifest().files()) {
      if (!store.has(file)) {
        throw new ModelException(
            Code.INVALID, "push of " + manifest + ": file '" + file.name() + "' was not sent");
      }
    }
  }

  private void requireAcceptable(SignedManifest manifest) throws ModelException {
    if (!manifest.trustedBy(signers)) {
      throw new ModelException(
          Code.UNTRUSTED, "no trusted key signed " + manifest + "; push it with an operator's key");
    }
    String name = manifest.manifest().name();
    if (name.equals(Release.NAME)) {
      throw new ModelException(
          Code.CONFLICT,
          "the name '"
              + name
              + "' is that of Rhizome's releases; push this model under another name");
    }
    if (isEngineModel.test(name)) {
      throw new ModelException(
          Code.CONFLICT, "an engine has a model '" + name + "'; push this one under another name");
    }
    NavigableSet<ModelVersion> known = fetcher.advertised(name, 0);
    known.addAll(inventory.numbers(name, 0));
    absentCopies
        .get()
        .filter(held -> held.model().equals(name) && !EngineResidency.isEngineModel(held))
        .forEach(
            held -> known.add(new ModelVersion(held.version(), Digest.parse(held.manifest()))));
    for (ModelVersion taken : known) {
      if (taken.counter() == manifest.manifest().version()
          && !taken.manifest().equals(manifest.id())) {
        throw new ModelException(
            Code.CONFLICT,
            "version %d of '%s' is another model (%s); push this one as version %d"
                .formatted(
                    taken.counter(),
                    name,
                    taken.manifest().shortName(),
                    known.last().counter() + 1));
      }
    }
  }
}
