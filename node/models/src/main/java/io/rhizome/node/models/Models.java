// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.node.executor.Batching;
import io.rhizome.node.executor.GgufOptions;
import io.rhizome.node.executor.ModelRuntime;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.manifest.ManifestJson;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.models.download.ModelDownloads;
import io.rhizome.node.models.download.ModelFetcher;
import io.rhizome.node.models.download.ModelPorts;
import io.rhizome.node.models.download.RunningFetches;
import io.rhizome.node.models.download.SharedTransfers;
import io.rhizome.node.models.download.TransferCounters;
import io.rhizome.node.models.download.TransferPeers;
import io.rhizome.node.models.download.TransferRules;
import io.rhizome.node.models.loading.GpuClaim;
import io.rhizome.node.models.loading.GpuFallback;
import io.rhizome.node.models.loading.LoadTracker;
import io.rhizome.node.models.loading.ModelLoader;
import io.rhizome.node.models.loading.ModelMemory;
import io.rhizome.node.models.loading.RunningLoad;
import io.rhizome.node.models.loading.SlowedVersions;
import io.rhizome.node.models.loading.StoreSpace;
import io.rhizome.node.models.loading.VerifyingLoader;
import io.rhizome.node.models.store.Inventory;
import io.rhizome.node.models.store.LoadRules;
import io.rhizome.node.models.store.ModelUse;
import io.rhizome.node.models.store.ReadyModel;
import io.rhizome.node.models.store.ReadyModels;
import io.rhizome.node.models.store.ServedSet;
import io.rhizome.node.models.support.LoadProgress;
import io.rhizome.node.models.support.LoadProgress.Stage;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelException.Code;
import io.rhizome.node.models.support.ModelOperationQueue;
import io.rhizome.node.models.support.ModelsConfig;
import io.rhizome.node.models.versions.VersionManifests;
import io.rhizome.store.BlobWriter;
import io.rhizome.store.DamagedFileException;
import io.rhizome.store.Digest;
import io.rhizome.store.DiskReserve;
import io.rhizome.store.FileModelStore;
import io.rhizome.store.Manifest;
import io.rhizome.store.ModelVersion;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.UnreferencedFile;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages this node's models: imports, fetches, loads, unloads and advertises them.
 *
 * <p>A model reaches the executor only if its manifest has the requested digest, a trusted key
 * signed it, and every file has just been verified. A model is advertised as READY once it is
 * loaded and warm, and as STORED while it is only on disk. Loading a newer version does not unload
 * older ones.
 *
 * <p>Thread-safe. Operations run sequentially on the models thread, except for their downloads.
 * Their futures fail with a {@link ModelException}. {@link #ready} and {@link #resident} read a
 * snapshot without locking. Does not close the executor.
 */
public final class Models implements ReadyModels, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Models.class);

  private final ModelPorts ports;
  private final FileModelStore store;
  private final Inventory inventory;
  private final TransferPeers peers;
  private final ModelFetcher fetcher;
  private final ModelDownloads downloads;
  private final FileRepair repair;
  private final LostModels lost;
  private final VerifyingLoader engine;
  private final ModelLoader loader;
  private final ModelOperationQueue operations;
  private final TransferCounters transfers = new TransferCounters();
  private final LoadTracker tracker;
  private final ModelTrials trials;
  private final ModelImport imports;
  private final ModelExports exports;
  private final StoreSpace room;
  private final Releases releases;
  private volatile List<Digest> notReloaded = List.of();
  private volatile Predicate<NodeId> isRevoked = signer -> true;
  private volatile Supplier<NodeRights> rights = () -> NodeRights.ALL;
  private volatile ModelChangeListener acts = ModelChangeListener.NONE;
  private volatile Removals byHand = new Removals(this::unload, this::remove);

  /** The unload and the removal of a model's version, or of all its versions for 0. */
  public record Removals(
      BiFunction<String, Long, CompletableFuture<Integer>> unload,
      BiFunction<String, Long, CompletableFuture<Integer>> remove) {}

  private Models(ModelsConfig config, ModelPorts ports, FileModelStore store, Inventory inventory) {
    this.ports = ports;
    this.store = store;
    this.inventory = inventory;
    this.tracker = new LoadTracker(ports.runtime()::nanos);
    this.peers = new TransferPeers(ports.membership(), ports.far());
    RunningFetches running = new RunningFetches(store);
    this.fetcher = new ModelFetcher(config, store, ports, peers, running, transfers);
    this.engine =
        new VerifyingLoader(
            config, store, ports.executor(), ports.signers(), inventory::configured);
    this.loader =
        new ModelLoader(
            engine,
            new ModelMemory(ports.executor(), engine, inventory, ports.runtime()::nanos),
            inventory,
            ports.runtime()::nanos);
    this.operations =
        new ModelOperationQueue("rhizome-models", 1, config.maxQueuedOperations(), ports.runtime());
    this.room = new StoreSpace(config, inventory, engine, operations, ports.runtime()::nanos);
    this.downloads =
        new ModelDownloads(
            config, inventory, room, fetcher, running, tracker, operations, ports.runtime());
    this.releases =
        new Releases(
            store, inventory, room, fetcher, downloads, operations, peers, ports.signers());
    this.repair = new FileRepair(store, inventory, fetcher, downloads);
    this.lost = new LostModels(inventory, ports, fetcher, downloads, this::serveAsBefore);
    this.trials =
        new ModelTrials(
            inventory,
            loader,
            engine,
            downloads,
            operations,
            (name, version) -> newest(name, version, true));
    this.imports =
        new ModelImport(
            store, inventory, room, fetcher, loader, engine, ports.signers(), this::isOfEngine);
    this.exports =
        new ModelExports(
            store,
            new ExportRights(inventory, running, peers, ports.signers(), ports.runtime()::nanos),
            running,
            peers,
            repair,
            transfers,
            ports.requestsWait(),
            ports.runtime());
  }

  /** Opens the models in that directory, creating it if need be. Nothing is loaded yet. Blocks. */
  public static Models open(StateDirectory directory, ModelsConfig config, ModelPorts ports)
      throws IOException {
    FileModelStore store =
        FileModelStore.open(
            directory.path(), ManifestJson::parse, config.maxFileBytes(), LOG::warn);
    ServedSet served = new ServedSet(directory, ports.runtime()::nanos);
    DiskReserve reserve = DiskReserve.of(directory.path());
    return new Models(
        config, ports, store, new Inventory(config, store, reserve, served, ports.advertise()));
  }

  /**
   * Reloads and advertises the models of the last run, as far as memory allows. A failed load is
   * logged and retried at the next start.
   *
   * @return the number of loaded models
   */
  public CompletableFuture<Integer> start() {
    return operations.submit("start", this::reload);
  }

  /**
   * Opens a writer for one file of a pushed model. This method and the writer block on disk.
   *
   * @throws ModelException {@code UNTRUSTED}, {@code CONFLICT} or {@code FULL} if {@link
   *     #importModel} would reject the manifest, and {@code FORBIDDEN} if this node has no right to
   *     it; {@code INVALID} if the manifest does not list the file
   */
  public BlobWriter stage(SignedManifest manifest, Manifest.File file) throws ModelException {
    requireRights(manifest.manifest().name());
    return imports.stage(manifest, file);
  }

  /**
   * Imports a pushed model: commits its files, loads it as a trial, and only then stores, serves
   * and advertises it. A failed import leaves nothing behind.
   *
   * @param staged a fully written writer for each uploaded file; this method always commits or
   *     aborts them
   */
  public CompletableFuture<ReadyModel> importModel(
      SignedManifest manifest, List<BlobWriter> staged) {
    return importModel(manifest, staged, null);
  }

  /** Imports a pushed model unless the check, which gets it once it is loaded, throws. */
  public CompletableFuture<ReadyModel> importModel(
      SignedManifest manifest, List<BlobWriter> staged, ModelTrials.@Nullable Trial<?> check) {
    CompletableFuture<ReadyModel> accepted =
        operations.submit(
            "push of " + manifest,
            () -> {
              ReadyModel served = accept(manifest, staged, check);
              acts.onPushed(manifest.manifest().name(), manifest.manifest().version());
              return served;
            });
    // The writers are still open if the operation never ran.
    return accepted.whenComplete((done, failure) -> ModelImport.abort(staged));
  }

  /**
   * Fetches a model if necessary, then verifies, loads and warms it up.
   *
   * @param version the version counter; 0 for the newest on this node or any usable peer
   * @param progress called on any thread, never concurrently; must not block or throw
   */
  public CompletableFuture<ReadyModel> load(
      String name, long version, Consumer<LoadProgress> progress) {
    return load(name, version, null, progress);
  }

  /**
   * Loads a model on a device, and remembers the choice until the model is unloaded. Fails with
   * {@code STILL_LOADED} if the model is loaded on another device.
   *
   * @param device null for the previous choice, or else the configured default
   */
  public CompletableFuture<ReadyModel> load(
      String name, long version, @Nullable DeviceChoice device, Consumer<LoadProgress> progress) {
    try {
      requireRights(name);
    } catch (ModelException e) {
      return CompletableFuture.failedFuture(e);
    }
    return downloads.withFiles(
        "load of '" + name + "'",
        newest(name, version, true),
        progress,
        manifest -> {
          inventory.setPinned(manifest, true);
          if (device == null) {
            return loadAndServe(manifest, inventory.device(manifest), GpuClaim.BY_HAND, progress);
          }
          requireNotOnOther(manifest, device);
          ReadyModel loaded = loadAndServe(manifest, device, GpuClaim.BY_HAND, progress);
          inventory.choose(manifest, device);
          return loaded;
        });
  }

  private void requireRights(String model) throws ModelException {
    NodeRights own = rights.get();
    if (!own.allowsModel(model)) {
      throw new ModelException(
          Code.FORBIDDEN,
          "this node may not hold the model: %s (%s); use another node, or widen them with `rhizome node rights`"
              .formatted(own.denialReason(null, model), own.text()));
    }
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
    List<SignedManifest> stored = inventory.versions(name, version);
    SignedManifest newest = stored.isEmpty() ? null : preferred(stored);
    return downloads.withFiles(
        "load of '" + name + "' on demand",
        new ModelDownloads.Need(name, version, false, newest, () -> find(name, version)),
        progress -> {},
        manifest -> {
          unpinIfNew(manifest);
          ReadyModel loaded =
              loadAndServe(manifest, inventory.device(manifest), GpuClaim.BY_USE, progress -> {});
          inventory.use(loaded.id()).begin(ports.runtime().nanos());
          return loaded;
        });
  }

  /**
   * Fetches and serves a model on behalf of placement. A new copy is not pinned.
   *
   * @param warm false to leave it on disk until a request needs it
   */
  public CompletableFuture<SignedManifest> place(
      String name, long version, boolean warm, Consumer<LoadProgress> progress) {
    return downloads.withFiles(
        "placement of '" + name + "'",
        newest(name, version, false),
        progress,
        manifest -> {
          unpinIfNew(manifest);
          if (warm) {
            var _ = loadAndServe(manifest, inventory.device(manifest), GpuClaim.BY_USE, progress);
          } else if (!inventory.isServed(manifest)) {
            inventory.evict(manifest);
          }
          return manifest;
        });
  }

  public ModelTrials trials() {
    return trials;
  }

  /** Begins to store models and releases whose files the caller has. */
  public ModelIntake newIntake() {
    return new ModelIntake(store, inventory, room, releases, downloads, operations);
  }

  /** Verifies the files of a stored manifest, and returns the directory that has them. Blocks. */
  public Path verifiedFiles(SignedManifest manifest) throws IOException {
    return store.materialise(manifest);
  }

  /**
   * Fetches a version that came to the site by hand, and serves it as if it had been pushed here.
   * It takes over the pins of earlier pushes. A node that has only standbys of the model gets one.
   */
  public CompletableFuture<SignedManifest> serveDelivered(String name, long version) {
    return downloads.withFiles(
        "load of '" + name + "' from a bundle",
        newest(name, version, true),
        progress -> {},
        manifest -> {
          List<SignedManifest> served =
              inventory.versions(name, 0).stream().filter(inventory::isServed).toList();
          if (served.isEmpty() || served.stream().anyMatch(inventory::isLoaded)) {
            inventory.pinPushed(manifest);
            var _ =
                loadAndServe(manifest, inventory.device(manifest), GpuClaim.BY_USE, progress -> {});
          } else if (!inventory.isServed(manifest)) {
            inventory.setPinned(manifest, false);
            inventory.evict(manifest);
          }
          for (SignedManifest other : served) {
            if (other.manifest().version() < version && inventory.isOnlyPushed(other.id())) {
              inventory.setPinned(other, false);
            }
          }
          acts.onPushed(name, version);
          return manifest;
        });
  }

  /**
   * Stores a model that this node will load later. Fails with {@code FORBIDDEN} if that would
   * exceed the cap of a link.
   */
  public CompletableFuture<SignedManifest> fetchAhead(
      String name, long version, Consumer<LoadProgress> progress) {
    ModelDownloads.Need need =
        new ModelDownloads.Need(
            name,
            version,
            false,
            newest(name, version, false).stored(),
            () -> peers.requireHolderWithinCap(resolveManifest(name, version)));
    return downloads.withFiles("fetch of '" + name + "'", need, progress, manifest -> manifest);
  }

  /**
   * Serves the manifest that a version number stands for, in place of an overruled one that this
   * node serves. The files of that one stay.
   */
  public CompletableFuture<SignedManifest> replaceOverruled(String name, long version) {
    return downloads.withFiles(
        "replacement of '" + name + "'",
        newest(name, version, false),
        progress -> {},
        manifest -> {
          for (SignedManifest other : inventory.versions(name, version)) {
            if (!other.id().equals(manifest.id()) && inventory.isServed(other)) {
              takeOver(other, manifest);
            }
          }
          return manifest;
        });
  }

  private void takeOver(SignedManifest overruled, SignedManifest chosen)
      throws ModelException, IOException {
    boolean warm = inventory.isLoaded(overruled);
    inventory.passPin(overruled, chosen);
    inventory.retire(overruled);
    engine.unload(overruled);
    if (warm) {
      var _ = loadAndServe(chosen, inventory.device(chosen), GpuClaim.BY_USE, progress -> {});
    } else if (!inventory.isServed(chosen)) {
      inventory.evict(chosen);
    }
  }

  /**
   * Evicts the idle GGUF models and models on GPUs, unless policy keeps them in memory. Completes
   * with false if another is still in use.
   */
  public CompletableFuture<Boolean> evictLarge(Consumer<Residency> onEvicted) {
    return operations.submit(
        "eviction for a pause",
        () -> {
          boolean all = true;
          for (SignedManifest loaded : List.copyOf(inventory.loaded())) {
            Manifest manifest = loaded.manifest();
            boolean large =
                GgufOptions.isGguf(manifest) || ports.executor().device(loaded.id()).isGpu();
            if (!large || !inventory.rules(loaded).evictable()) {
              continue;
            }
            if (inventory.use(loaded.id()).close()) {
              inventory.evict(loaded);
              engine.unload(loaded);
              onEvicted.accept(
                  new Residency(
                      manifest.name(),
                      manifest.version(),
                      loaded.id().toString(),
                      Residency.State.EVICTED));
            } else {
              all = false;
            }
          }
          return all;
        });
  }

  /** Unloads a version unless it is pinned, and completes with true if it did. */
  public CompletableFuture<Boolean> release(String name, long version, boolean deleteFiles) {
    int cancelled = downloads.cancel(name, version, false);
    return operations.submit(
        "unload of '" + name + "'",
        () -> {
          if (cancelled > 0 && inventory.versions(name, version).isEmpty()) {
            return true;
          }
          SignedManifest manifest = find(name, version);
          if (isPinned(manifest.id()) || !inventory.retire(manifest)) {
            return false;
          }
          acts.onReleased(name, manifest.manifest().version());
          engine.unload(manifest);
          if (deleteFiles) {
            inventory.remove(manifest);
          }
          return true;
        });
  }

  /** Pins or unpins a served version, or all for version 0, and completes with their number. */
  public CompletableFuture<Integer> pin(String name, long version, boolean pinned) {
    return operations.submit(
        "pinning of '" + name + "'",
        () -> {
          List<SignedManifest> served =
              stored(name, version).stream().filter(inventory::isServed).toList();
          if (served.isEmpty()) {
            throw notFound(
                name, version, "this node only stores it; `model load` loads and pins it");
          }
          for (SignedManifest manifest : served) {
            inventory.setPinned(manifest, pinned);
          }
          return served.size();
        });
  }

  /** True if a served version was pushed, loaded or pinned by hand, and not unpinned since. */
  public boolean isPinned(Digest id) {
    return inventory.isPinned(id);
  }

  /** True if a served version is pinned only because it was pushed to this node. */
  public boolean isOnlyPushed(Digest id) {
    return inventory.isOnlyPushed(id);
  }

  /**
   * The operations for an operator's unload and removal, which may reach further than this node.
   */
  public Removals byHand() {
    return byHand;
  }

  public void setByHand(Removals removals) {
    byHand = removals;
  }

  /** The listener of the changes that may move a name. */
  public ModelChangeListener acts() {
    return acts;
  }

  public void setChangeListener(ModelChangeListener listener) {
    acts = listener;
  }

  /** Sets the source of the copies on absent nodes, whose version numbers a push must not take. */
  public void setAbsentCopies(Supplier<Stream<Residency>> copies) {
    imports.setAbsentCopies(copies);
  }

  /** The room in the store, and the removal of old versions. */
  public StoreSpace room() {
    return room;
  }

  /** Sets the rules that later loads follow, by model name. */
  public void setLoadRules(Function<String, LoadRules> rules) {
    inventory.setRules(rules);
  }

  /** Sets the source of this node's rights, which limit what is pushed to it and loaded by hand. */
  public void setRights(Supplier<NodeRights> own) {
    rights = own;
  }

  /** Sets the test for revoked signers. Call it before {@link #start}. */
  public void setRevocations(Predicate<NodeId> revoked) {
    isRevoked = revoked;
  }

  /** Sets the rules that later transfers follow. */
  public void setTransferRules(TransferRules rules) {
    peers.setRules(rules);
  }

  /**
   * Lets downloads take a file from the relays on the way to its holders. {@code relays} gets a
   * peer and a model.
   */
  public void setRelayPaths(BiFunction<NodeId, String, List<NodeId>> relays) {
    peers.setRelayPaths(relays);
  }

  /**
   * At a leaf, looks for a version at the other leaves if this node has another and nobody near has
   * it.
   */
  public void findFarHolders(String name, long version) {
    if (peers.far().mayExist()
        && !inventory.numbers(name, 0).isEmpty()
        && fetcher.advertised(name, version).isEmpty()
        && inventory.numbers(name, version).isEmpty()) {
      var _ = peers.far().findModel(name, version);
    }
  }

  /** The number of further versions that the store takes. */
  public int freeSlots() {
    return inventory.freeSlots();
  }

  /** The disk space that further models may take; 0 if the disk fails. */
  public long freeDiskBytes() {
    return inventory.freeDiskBytes();
  }

  @Override
  public ModelUse use(Digest id) {
    return inventory.use(id);
  }

  /**
   * Stops serving or fetching a model; its files stay.
   *
   * @param version the version counter; 0 for all versions
   * @return how many versions were unloaded
   */
  public CompletableFuture<Integer> unload(String name, long version) {
    int cancelled = downloads.cancel(name, version, true);
    return operations.submit(
        "unload of '" + name + "'",
        () -> {
          inventory.requireWritable();
          int unloaded = cancelled;
          for (SignedManifest manifest :
              cancelled > 0 ? inventory.versions(name, version) : stored(name, version)) {
            lost.remove(manifest.id());
            // Stop routing to the model first, then let running requests finish.
            if (inventory.retire(manifest)) {
              acts.onReleased(name, manifest.manifest().version());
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
   * @param version the version counter; 0 for all versions
   * @return how many versions were removed
   */
  public CompletableFuture<Integer> remove(String name, long version) {
    return operations.submit(
        "removal of '" + name + "'",
        () -> {
          List<SignedManifest> toRemove = new ArrayList<>(stored(name, version));
          if (version != 0 && !toRemove.stream().allMatch(inventory::isServed)) {
            // An overruled manifest goes even while the other one of its number is served.
            toRemove.removeIf(inventory::isServed);
          }
          for (SignedManifest manifest : toRemove) {
            if (inventory.isServed(manifest)) {
              throw new ModelException(
                  Code.STILL_LOADED, manifest + " is loaded here; unload it first");
            }
          }
          for (SignedManifest manifest : toRemove) {
            inventory.remove(manifest);
          }
          return toRemove.size();
        });
  }

  /**
   * Verifies stored files against their digests, and refetches damaged ones if peers have them.
   *
   * @param name the model; empty for all
   * @param version the version counter; 0 for all
   */
  public CompletableFuture<List<FileVerification>> verify(String name, long version) {
    return repair.verify(() -> name.isEmpty() ? inventory.models() : stored(name, version));
  }

  /** All stored versions, trusted or not. */
  public List<SignedManifest> manifests() {
    return inventory.models();
  }

  /** The releases of Rhizome, which share the store and the swarm with the models. */
  public Releases releases() {
    return releases;
  }

  /**
   * Replaces the signatures of stored versions, and loads those that the last start could not load
   * for lack of one. Fails with {@code UNTRUSTED} at a signature that no operator made.
   *
   * @return how many of the versions are stored
   */
  public CompletableFuture<Integer> replaceSignatures(List<SignedManifest> signed) {
    return operations.submit(
        "signing",
        () -> {
          List<SignedManifest> stored =
              signed.stream().filter(each -> inventory.get(each.id()).isPresent()).toList();
          for (SignedManifest manifest : stored) {
            if (!manifest.trustedBy(ports.signers())) {
              throw new ModelException(
                  Code.UNTRUSTED, "no trusted key made the new signature of " + manifest);
            }
            inventory.replaceSignature(manifest);
          }
          List<Digest> wanted = inventory.previouslyLoaded();
          loadAgain(
              stored.stream()
                  .filter(each -> wanted.contains(each.id()) && !inventory.isServed(each))
                  .toList());
          return stored.size();
        });
  }

  /** Deletes and returns the files that no model references. A dry run only returns them. */
  public CompletableFuture<List<UnreferencedFile>> collectGarbage(boolean dryRun) {
    return operations.submit(
        "garbage collection",
        () -> {
          List<UnreferencedFile> garbage = store.garbage();
          if (!dryRun) {
            store.delete(garbage);
            for (Digest id : lost.ids()) {
              lost.remove(id);
              inventory.unlist(id);
            }
          }
          return garbage;
        });
  }

  /**
   * Returns a stored version, or the newest for version 0. Throws {@code NOT_FOUND} if there is
   * none. Does not block.
   */
  public SignedManifest find(String name, long version) throws ModelException {
    return preferred(stored(name, version));
  }

  /** The newest of some stored versions. Of two manifests with its number, a served one wins. */
  private SignedManifest preferred(List<SignedManifest> oldestFirst) {
    SignedManifest last = oldestFirst.get(oldestFirst.size() - 1);
    return oldestFirst.stream()
        .filter(each -> each.manifest().version() == last.manifest().version() && isServed(each))
        .reduce((older, newer) -> newer)
        .orElse(last);
  }

  /** Thread-safe, unlike the inventory's own answer. */
  private boolean isServed(SignedManifest manifest) {
    String id = manifest.id().toString();
    return resident().stream()
        .anyMatch(held -> held.state().isServed() && held.manifest().equals(id));
  }

  /** The device that a loaded model runs on; empty if it is not loaded. */
  public Optional<Device> device(SignedManifest manifest) {
    return inventory
        .ready(manifest.manifest().name(), manifest.manifest().version())
        .map(loaded -> ports.executor().device(loaded.id()));
  }

  /** The loaded models that run on the CPU beside a GPU. */
  public List<GpuFallback> gpuFallbacks() {
    return loader.fallbacks();
  }

  /** Reports the label of {@link SlowedVersions} before each change of the advertised models. */
  public void reportSlowedVersions(Consumer<String> label) {
    inventory.beforeAdvertising(held -> label.accept(SlowedVersions.encode(gpuFallbacks(), held)));
  }

  /** Sets the callback for a model that found no room on a GPU. It must not block. */
  public void onNoGpuRoom(Runnable callback) {
    loader.onNoRoom(callback);
  }

  /**
   * Moves the models in demand to GPUs that have room, and completes with true if any still waits.
   */
  public CompletableFuture<Boolean> moveToGpus() {
    return operations.submit("move to a GPU", loader::moveToGpus);
  }

  /** Returns the runtime that computes a loaded ONNX model. */
  public Optional<ModelRuntime> runtime(SignedManifest manifest) {
    return ports.executor().runtime(manifest.id());
  }

  @Override
  public String describeBatching(Manifest manifest) {
    return ready(manifest.name(), manifest.version())
        .flatMap(loaded -> ports.executor().batching(loaded.id()))
        .map(Batching::describe)
        .orElseGet(() -> ReadyModels.super.describeBatching(manifest));
  }

  @Override
  public Optional<ReadyModel> ready(String name, long version) {
    return inventory.ready(name, version);
  }

  @Override
  public List<Residency> resident() {
    return inventory.resident();
  }

  /** The counters of model bytes exchanged with peers. */
  public TransferCounters transfers() {
    return transfers;
  }

  /** The limits and counters of transfers, for the models of engines. */
  public SharedTransfers sharedTransfers() {
    return fetcher.shared();
  }

  /**
   * Shows the transfer of an engine's model as a {@link #runningLoad}, until the step is closed.
   */
  public LoadTracker.Step trackLoad(String model, Consumer<LoadProgress> listener) {
    return tracker.begin(model, listener);
  }

  /** The fetch or load that is under way. */
  public Optional<RunningLoad> runningLoad() {
    return tracker.running();
  }

  /** The download of a version that is under way. */
  public Optional<RunningLoad> runningFetch(String name, long version) {
    return tracker.fetching(name, version);
  }

  @Override
  public Optional<SignedManifest> manifest(Digest id) {
    return exports.manifest(id);
  }

  /** The manifests and files that peers may download from this node. */
  public ModelExports exports() {
    return exports;
  }

  /** Interrupts and fails pending operations. Loaded models stay in the executor. Blocks. */
  @Override
  public void close() {
    try (fetcher;
        operations) {
      downloads.close();
    }
    try {
      inventory.save();
    } catch (IOException e) {
      LOG.warn("cannot save the list of loaded models: {}", e.getMessage());
    }
  }

  private int reload() {
    inventory.publish();
    List<SignedManifest> manifests = new ArrayList<>();
    for (Digest id : inventory.previouslyLoaded()) {
      inventory
          .get(id)
          .ifPresentOrElse(manifests::add, () -> onLost(id, "its manifest or a file is missing"));
    }
    inventory.previouslyEvicted().stream()
        .filter(id -> inventory.get(id).isEmpty())
        .forEach(id -> onLost(id, "its manifest or a file is missing"));
    int reloaded = loadAgain(manifests);
    notReloaded =
        manifests.stream()
            .filter(each -> !inventory.isServed(each))
            .map(SignedManifest::id)
            .toList();
    return reloaded;
  }

  private int loadAgain(List<SignedManifest> manifests) {
    // Newest first, because it is the most likely to have requests waiting.
    List<SignedManifest> newestFirst =
        manifests.stream()
            .sorted(Comparator.comparing(SignedManifest::version).reversed())
            .toList();
    int reloaded = 0;
    for (SignedManifest manifest : newestFirst) {
      try {
        if (!loader.hasRoomFor(manifest, inventory.device(manifest))) {
          inventory.evict(manifest);
          continue;
        }
        var _ = loadAndServe(manifest, inventory.device(manifest), GpuClaim.NONE, progress -> {});
        reloaded++;
      } catch (DamagedFileException | NoSuchFileException e) {
        onLost(manifest.id(), String.valueOf(e.getMessage()));
      } catch (ModelException | IOException e) {
        if (isSignatureDamaged(manifest)) {
          onLost(manifest.id(), "its signature is not valid");
        } else {
          LOG.warn("{} was loaded before but does not load now", manifest, e);
        }
      }
    }
    return reloaded;
  }

  /** A revoked operator's signature is whole, and has a problem of its own. */
  private boolean isSignatureDamaged(SignedManifest manifest) {
    return !manifest.trustedBy(ports.signers()) && !isRevoked.test(NodeId.of(manifest.signer()));
  }

  private void onLost(Digest id, String why) {
    LOG.warn("model {} was served before, and is fetched again: {}", id.shortName(), why);
    lost.add(id);
  }

  private SignedManifest serveAsBefore(SignedManifest manifest) throws ModelException, IOException {
    if (inventory.previouslyLoaded().contains(manifest.id())) {
      var _ = loadAndServe(manifest, inventory.device(manifest), GpuClaim.BY_USE, progress -> {});
    }
    return manifest;
  }

  /** The models of the last run that {@link #start} could not load. */
  public List<Digest> notReloaded() {
    return notReloaded;
  }

  /** The models of the last run that are damaged. */
  public LostModels lost() {
    return lost;
  }

  private ReadyModel accept(
      SignedManifest manifest, List<BlobWriter> staged, ModelTrials.@Nullable Trial<?> check)
      throws ModelException, IOException {
    requireRights(manifest.manifest().name());
    boolean isNew = imports.commitAndLoad(manifest, staged, check);
    if (!isNew && check != null) {
      var _ = trials.run(manifest, check);
    }
    inventory.pinPushed(manifest);
    if (!isNew) {
      inventory.replaceSignature(manifest);
      return loadAndServe(manifest, inventory.device(manifest), GpuClaim.BY_HAND, progress -> {});
    }
    inventory.serve(manifest);
    lost.remove(manifest.id());
    return new ReadyModel(manifest.id(), manifest.manifest());
  }

  /** Asks for the newest matching version on this node or a peer. Does not block. */
  private ModelDownloads.Need newest(String name, long version, boolean byHand) {
    NavigableSet<ModelVersion> known = inventory.numbers(name, version);
    known.addAll(fetcher.advertised(name, version));
    dropOverruled(name, known);
    SignedManifest stored =
        known.isEmpty() ? null : inventory.get(known.last().manifest()).orElse(null);
    return new ModelDownloads.Need(
        name, version, byHand, stored, () -> resolveManifest(name, version));
  }

  /** Returns the validated manifest to load, from the local store or a peer. */
  private SignedManifest resolveManifest(String name, long version) throws ModelException {
    NavigableSet<ModelVersion> known = inventory.numbers(name, version);
    if (known.isEmpty()) {
      refuseEngineModel(name);
      known.addAll(fetcher.awaitAdvertised(name, version));
    } else {
      known.addAll(fetcher.advertised(name, version));
    }
    if (known.isEmpty()) {
      throw notFound(name, version, "no usable node holds it");
    }
    dropOverruled(name, known);
    while (true) {
      ModelVersion newest = known.last();
      try {
        Optional<SignedManifest> here = inventory.get(newest.manifest());
        return here.isPresent() ? here.get() : fetcher.manifest(name, newest);
      } catch (ModelException e) {
        // Skip an invalid advertisement, so that it cannot hide the newest real version. Fail if
        // the holder is merely unreachable: the caller did not ask for an older version.
        known.remove(newest);
        if (known.isEmpty() || e.code() == Code.UNAVAILABLE) {
          throw e;
        }
        LOG.warn("version {} of {} is skipped: {}", newest.counter(), name, e.getMessage());
      }
    }
  }

  /** Drops the manifests that would come before the one that their version number stands for. */
  private void dropOverruled(String name, NavigableSet<ModelVersion> known) {
    VersionManifests manifests =
        new VersionManifests(
            Stream.concat(ports.membership().get().models(), resident().stream())
                .filter(held -> held.model().equals(name)));
    for (ModelVersion each : List.copyOf(known)) {
      Optional<String> chosen = manifests.manifest(name, each.counter());
      ModelVersion lower = known.lower(each);
      if (lower != null
          && lower.counter() == each.counter()
          && chosen.filter(id -> id.compareTo(each.manifest().toString()) < 0).isPresent()) {
        known.remove(each);
      }
    }
  }

  private void unpinIfNew(SignedManifest manifest) throws IOException {
    if (!inventory.isServed(manifest)) {
      inventory.setPinned(manifest, false);
    }
  }

  private ReadyModel loadAndServe(
      SignedManifest manifest, DeviceChoice device, GpuClaim claim, Consumer<LoadProgress> progress)
      throws ModelException, IOException {
    if (!inventory.isLoaded(manifest)) {
      try (LoadTracker.Step step = tracker.begin(manifest, progress)) {
        loader.load(manifest, device, claim, step);
      }
    }
    inventory.serve(manifest);
    lost.remove(manifest.id());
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
