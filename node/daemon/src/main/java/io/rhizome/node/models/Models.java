// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.Residency;
import io.rhizome.node.engines.EngineResidency;
import io.rhizome.node.executor.Executor;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.node.models.LoadProgress.Stage;
import io.rhizome.node.models.ModelException.Code;
import io.rhizome.store.BlobWriter;
import io.rhizome.store.ChunkIndex;
import io.rhizome.store.DamagedFileException;
import io.rhizome.store.Digest;
import io.rhizome.store.DiskReserve;
import io.rhizome.store.FileModelStore;
import io.rhizome.store.Manifest;
import io.rhizome.store.ModelVersion;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.Signers;
import io.rhizome.store.UnreferencedFile;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The models of this node: takes them in, gets them from peers, loads and unloads them, and tells
 * the mesh what it holds.
 *
 * <p>A model reaches the executor only when its manifest's digest is the one asked for, a trusted
 * key signed it, and every file's digest has just been compared. It is advertised READY once it is
 * loaded and warm, STORED while it lies on disk. A newer version that becomes READY leaves the
 * older ones loaded until they are unloaded.
 *
 * <p>Thread rule: any thread. Operations run one at a time on this object's own thread and end in
 * their future, on failure with a {@link ModelException}; {@link #ready} and {@link #resident} read
 * a snapshot without a lock. Does not close the executor.
 */
public final class Models implements ReadyModels, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Models.class);

  private final Ports ports;
  private final FileModelStore store;
  private final Inventory inventory;
  private final ModelFetcher fetch;
  private final FileRepair upkeep;
  private final VerifyingLoader engine;
  private final ModelLoader loader;
  private final ModelOperationQueue operations;
  private final TransferCounters transfers = new TransferCounters();
  private final ModelImport imports;
  private final ModelExports exports;

  /**
   * What this needs of the node.
   *
   * @param executor runs models
   * @param source gets models from peers
   * @param signers knows whose models may run
   * @param membership who is there and advertises what
   * @param advertise told, on the models thread, what this node holds whenever that changes
   * @param requestsWait whether requests wait for the executor
   */
  public record Ports(
      Executor executor,
      ModelSource source,
      Signers signers,
      Supplier<MembershipView> membership,
      Consumer<List<Residency>> advertise,
      BooleanSupplier requestsWait) {}

  private Models(ModelsConfig config, Ports ports, FileModelStore store, Inventory inventory) {
    this.ports = ports;
    this.store = store;
    this.inventory = inventory;
    this.fetch =
        new ModelFetcher(
            config,
            store,
            ports.source(),
            ports.signers(),
            ports.membership(),
            ports.requestsWait(),
            transfers);
    this.upkeep = new FileRepair(store, fetch);
    this.engine = new VerifyingLoader(config, store, ports.executor(), ports.signers());
    this.loader = new ModelLoader(engine, new ModelMemory(ports.executor(), engine, inventory));
    this.operations = new ModelOperationQueue(config.maxQueuedOperations());
    this.imports =
        new ModelImport(store, inventory, fetch, loader, engine, ports.signers(), this::isOfEngine);
    this.exports =
        new ModelExports(
            store, inventory, upkeep, operations, transfers, ports.signers(), ports.requestsWait());
  }

  /** Opens the models in that directory, creating it if need be. Nothing is loaded yet. Blocks. */
  public static Models open(Path directory, ModelsConfig config, Ports ports) throws IOException {
    FileModelStore store =
        FileModelStore.open(directory, ManifestJson::parse, config.maxFileBytes(), LOG::warn);
    ServedSet served = new ServedSet(directory, System::nanoTime);
    DiskReserve reserve = DiskReserve.of(directory);
    return new Models(
        config, ports, store, new Inventory(config, store, reserve, served, ports.advertise()));
  }

  /**
   * Loads what was loaded when the node last stopped, as far as there is memory, and advertises. A
   * model that does not load is reported in the log, and tried again at the next start.
   *
   * @return how many were loaded
   */
  public CompletableFuture<Integer> start() {
    return operations.submit("start", this::reload);
  }

  /**
   * Starts taking in a file of a model that is being pushed.
   *
   * @throws ModelException {@code UNTRUSTED}, {@code CONFLICT} or {@code FULL} where {@link
   *     #importModel} would refuse the manifest whatever its files are; {@code INVALID} where the
   *     file is not one of its files. Blocks on disk, as the writer does.
   */
  public BlobWriter stage(SignedManifest manifest, Manifest.File file) throws ModelException {
    return imports.stage(manifest, file);
  }

  /**
   * Accepts a pushed model: its files are committed, it is loaded as a trial, and only then stored,
   * served and advertised. On failure nothing of it stays.
   *
   * @param staged one writer, fully written, for each of its files that is to be taken in; they are
   *     committed or aborted here whatever happens
   */
  public CompletableFuture<ReadyModel> importModel(
      SignedManifest manifest, List<BlobWriter> staged) {
    CompletableFuture<ReadyModel> accepted =
        operations.submit("push of " + manifest, () -> accept(manifest, staged));
    // Where the operation never ran, its files are still open.
    return accepted.whenComplete((done, failure) -> ModelImport.abort(staged));
  }

  /**
   * Gets a model from its holders if it is not here, checks, loads and warms it.
   *
   * @param version its counter; 0 for the newest that this node or any in view has
   * @param progress called on any thread, one call at a time; must neither block nor throw
   */
  public CompletableFuture<ReadyModel> load(
      String name, long version, Consumer<LoadProgress> progress) {
    return load(name, version, null, progress);
  }

  /**
   * As above, on a device that is kept until the model is unloaded. {@code STILL_LOADED} if it is
   * loaded on another.
   *
   * @param device null for the one that was chosen before, else for the configured one
   */
  public CompletableFuture<ReadyModel> load(
      String name, long version, @Nullable DeviceChoice device, Consumer<LoadProgress> progress) {
    return operations.submit(
        "load of '" + name + "'",
        () -> {
          SignedManifest manifest = obtain(name, version);
          if (device == null) {
            return fetchAndLoad(manifest, progress);
          }
          requireNotOnOther(manifest, device);
          ReadyModel loaded = fetchAndLoad(manifest, device, progress);
          inventory.choose(manifest, device);
          return loaded;
        });
  }

  private void requireNotOnOther(SignedManifest manifest, DeviceChoice device)
      throws ModelException {
    Device now = ports.executor().device(manifest.id());
    if (inventory.isLoaded(manifest) && device.device() != null && !now.equals(device.device())) {
      throw new ModelException(
          Code.STILL_LOADED, "%s runs on %s here; unload it first".formatted(manifest, now));
    }
  }

  @Override
  public CompletableFuture<ReadyModel> loadStored(String name, long version) {
    return operations.submit(
        "load of '" + name + "' on demand",
        () -> {
          ReadyModel loaded = fetchAndLoad(find(name, version), progress -> {});
          inventory.use(loaded.id()).begin(System.nanoTime());
          return loaded;
        });
  }

  @Override
  public ModelUse use(Digest id) {
    return inventory.use(id);
  }

  /**
   * Stops serving a model; its files stay.
   *
   * @param version its counter, 0 for all versions
   * @return how many versions were unloaded
   */
  public CompletableFuture<Integer> unload(String name, long version) {
    return operations.submit(
        "unload of '" + name + "'",
        () -> {
          int unloaded = 0;
          for (SignedManifest manifest : stored(name, version)) {
            // First nobody is sent here any more, then what runs may finish.
            if (inventory.retire(manifest)) {
              engine.unload(manifest);
              unloaded++;
            }
          }
          return unloaded;
        });
  }

  /**
   * Deletes a model from this node; {@code STILL_LOADED} if any of the versions is loaded.
   *
   * @param version its counter, 0 for all versions
   * @return how many versions were removed
   */
  public CompletableFuture<Integer> remove(String name, long version) {
    return operations.submit(
        "removal of '" + name + "'",
        () -> {
          List<SignedManifest> doomed = stored(name, version);
          for (SignedManifest manifest : doomed) {
            if (inventory.isServed(manifest)) {
              throw new ModelException(
                  Code.STILL_LOADED, manifest + " is loaded here; unload it first");
            }
          }
          for (SignedManifest manifest : doomed) {
            inventory.remove(manifest);
          }
          return doomed.size();
        });
  }

  /**
   * Reads stored files through and compares their digests; what is damaged is fetched anew from
   * peers where they have it.
   *
   * @param name the model; empty for all
   * @param version its counter, 0 for all versions
   */
  public CompletableFuture<List<FileVerification>> verify(String name, long version) {
    return operations.submit(
        "verification",
        () -> upkeep.verify(name.isEmpty() ? inventory.all() : stored(name, version)));
  }

  /** Deletes from the disk what belongs to no model here, or only tells what that would be. */
  public CompletableFuture<List<UnreferencedFile>> collectGarbage(boolean dryRun) {
    return operations.submit(
        "garbage collection",
        () -> {
          List<UnreferencedFile> garbage = store.garbage();
          if (!dryRun) {
            store.delete(garbage);
          }
          return garbage;
        });
  }

  /**
   * The newest stored version of a model, or the one of that counter; {@code NOT_FOUND} where this
   * node does not hold it. Does not block.
   */
  public SignedManifest find(String name, long version) throws ModelException {
    List<SignedManifest> stored = stored(name, version);
    return stored.get(stored.size() - 1);
  }

  /** The device that a loaded model runs on; empty if it is not loaded. */
  public Optional<Device> device(SignedManifest manifest) {
    return inventory
        .ready(manifest.manifest().name(), manifest.manifest().version())
        .map(loaded -> ports.executor().device(loaded.id()));
  }

  @Override
  public Optional<ReadyModel> ready(String name, long version) {
    return inventory.ready(name, version);
  }

  @Override
  public List<Residency> resident() {
    return inventory.resident();
  }

  /** What went between this node and its peers. */
  public TransferCounters transfers() {
    return transfers;
  }

  @Override
  public Optional<SignedManifest> manifest(Digest id) {
    return exports.manifest(id);
  }

  /** The manifests and files that peers may download from this node. */
  public ModelExports exports() {
    return exports;
  }

  /** See {@link ModelExports#index}. */
  public ChunkIndex index(Digest file) throws IOException {
    return exports.index(file);
  }

  /** Stops; what runs is interrupted and fails, what is loaded stays so in the executor. Blocks. */
  @Override
  public void close() {
    try (fetch) {
      operations.close();
    }
    try {
      inventory.save();
    } catch (IOException e) {
      LOG.warn("which models are loaded could not be written down: {}", e.getMessage());
    }
  }

  private int reload() {
    inventory.publish();
    List<SignedManifest> manifests = new ArrayList<>();
    for (Digest id : inventory.wanted()) {
      inventory
          .get(id)
          .ifPresentOrElse(
              manifests::add,
              () ->
                  LOG.warn("model {} was loaded before but is not here whole; load it again", id));
    }
    // Newest first: an older version must not take over while the newer one is still loading.
    manifests.sort(Comparator.comparing(SignedManifest::version).reversed());
    int reloaded = 0;
    for (SignedManifest manifest : manifests) {
      try {
        if (!loader.hasRoomFor(manifest, inventory.device(manifest))) {
          inventory.evict(manifest);
          continue;
        }
        var unused = loadKept(manifest, inventory.device(manifest), progress -> {});
        reloaded++;
      } catch (ModelException | IOException e) {
        LOG.warn("{} was loaded before but does not load now", manifest, e);
      }
    }
    return reloaded;
  }

  private ReadyModel accept(SignedManifest manifest, List<BlobWriter> staged)
      throws ModelException, IOException {
    if (!imports.commitAndLoad(manifest, staged)) {
      return loadKept(manifest, inventory.device(manifest), progress -> {});
    }
    inventory.serve(manifest);
    return new ReadyModel(manifest.id(), manifest.manifest());
  }

  /** The manifest to load, checked, from here or from a peer. */
  private SignedManifest obtain(String name, long version) throws ModelException {
    NavigableSet<ModelVersion> known = inventory.numbers(name, version);
    if (known.isEmpty()) {
      refuseEngineModel(name);
      known.addAll(fetch.awaitAdvertised(name, version));
    } else {
      known.addAll(fetch.advertised(name, version));
    }
    if (known.isEmpty()) {
      throw notFound(name, version, "nobody in view holds it");
    }
    while (true) {
      ModelVersion newest = known.last();
      try {
        Optional<SignedManifest> here = inventory.get(newest.manifest());
        return here.isPresent() ? here.get() : fetch.manifest(name, newest);
      } catch (ModelException e) {
        // A peer that advertises nonsense must not keep this node from the newest real version.
        // One that merely cannot be reached must: the older version is not what was asked for.
        known.remove(newest);
        if (known.isEmpty() || e.code() == Code.UNAVAILABLE) {
          throw e;
        }
        LOG.warn("version {} of {} is passed over: {}", newest.counter(), name, e.getMessage());
      }
    }
  }

  private ReadyModel fetchAndLoad(SignedManifest manifest, Consumer<LoadProgress> progress)
      throws ModelException, IOException {
    return fetchAndLoad(manifest, inventory.device(manifest), progress);
  }

  private ReadyModel fetchAndLoad(
      SignedManifest manifest, DeviceChoice device, Consumer<LoadProgress> progress)
      throws ModelException, IOException {
    inventory.requireRoom(manifest);
    if (inventory.get(manifest.id()).isEmpty()) {
      fetch.files(manifest, progress);
      inventory.keep(manifest);
    }
    try {
      return loadKept(manifest, device, progress);
    } catch (DamagedFileException | NoSuchFileException e) {
      // It has been set aside and reported; peers may still have it whole.
      fetch.files(manifest, progress);
      return loadKept(manifest, device, progress);
    }
  }

  private ReadyModel loadKept(
      SignedManifest manifest, DeviceChoice device, Consumer<LoadProgress> progress)
      throws ModelException, IOException {
    if (!inventory.isLoaded(manifest)) {
      loader.load(manifest, device, progress);
    }
    inventory.serve(manifest);
    VerifyingLoader.report(progress, Stage.READY, manifest);
    return new ReadyModel(manifest.id(), manifest.manifest());
  }

  private List<SignedManifest> stored(String name, long version) throws ModelException {
    List<SignedManifest> stored = inventory.versions(name, version);
    if (stored.isEmpty()) {
      refuseEngineModel(name);
      throw notFound(name, version, "this node does not hold it");
    }
    return stored;
  }

  /** Returns whether the name is that of an engine's model, which has no files. */
  private boolean isOfEngine(String name) {
    return EngineResidency.isOffered(name, ports.membership().get());
  }

  private void refuseEngineModel(String name) throws ModelException {
    if (isOfEngine(name)) {
      throw new ModelException(
          Code.INVALID,
          "'%s' is a model of an engine, which loads and unloads it itself; `rhizome engine ls` shows it"
              .formatted(name));
    }
  }

  private static ModelException notFound(String name, long version, String why) {
    String which = version == 0 ? "" : " version " + version;
    return new ModelException(Code.NOT_FOUND, "no model '" + name + "'" + which + ": " + why);
  }
}
