// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.store;

import io.rhizome.gossip.Residency;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelException.Code;
import io.rhizome.node.models.support.ModelsConfig;
import io.rhizome.node.models.versions.VersionManifests;
import io.rhizome.store.Digest;
import io.rhizome.store.DiskReserve;
import io.rhizome.store.FileModelStore;
import io.rhizome.store.Manifest;
import io.rhizome.store.ManifestCatalogue;
import io.rhizome.store.ModelVersion;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.release.Release;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks, persists and advertises this node's stored and loaded models. Only the models thread
 * changes it. {@link #ready}, {@link #resident}, {@link #get} and {@link #all} are thread-safe.
 */
public final class Inventory {
  private static final Logger LOG = LoggerFactory.getLogger(Inventory.class);

  private final ModelsConfig config;
  private final FileModelStore store;
  private final DiskReserve reserve;
  private final ManifestCatalogue catalogue;
  private final ServedSet served;
  private final Consumer<List<Residency>> advertise;
  private volatile Consumer<List<Residency>> beforeAdvertising = held -> {};
  private final SortedMap<Digest, SignedManifest> loaded = new TreeMap<>();

  private final SortedMap<Digest, ModelUse> uses = new ConcurrentSkipListMap<>();
  private volatile ReadyIndex ready = ReadyIndex.EMPTY;
  private volatile List<Residency> resident = List.of();
  private volatile Function<String, LoadRules> rules = name -> LoadRules.NONE;

  public Inventory(
      ModelsConfig config,
      FileModelStore store,
      DiskReserve reserve,
      ServedSet served,
      Consumer<List<Residency>> advertise) {
    this.config = config;
    this.store = store;
    this.reserve = reserve;
    this.catalogue = new ManifestCatalogue(config.maxModels());
    this.served = served;
    this.advertise = advertise;
    for (SignedManifest manifest : store.manifests()) {
      try {
        catalogue.add(manifest);
      } catch (IllegalStateException e) {
        LOG.warn("{} stays on disk unused: {}", manifest, e.getMessage());
      }
    }
  }

  public Optional<ReadyModel> ready(String name, long version) {
    return ready.find(name, version).filter(model -> !use(model.id()).isClosed());
  }

  /** Returns the usage tracker of a stored version. Thread-safe. */
  public ModelUse use(Digest id) {
    return uses.computeIfAbsent(id, first -> new ModelUse());
  }

  public List<Residency> resident() {
    return resident;
  }

  public Optional<SignedManifest> get(Digest id) {
    return catalogue.get(id);
  }

  public List<SignedManifest> all() {
    return catalogue.all();
  }

  /** Like {@link #all}, without the releases of Rhizome. */
  public List<SignedManifest> models() {
    return all().stream().filter(each -> !Release.isRelease(each.manifest())).toList();
  }

  /** The stored versions of a model, oldest first; counter 0 stands for any. */
  public List<SignedManifest> versions(String name, long counter) {
    return catalogue.versions(name).stream()
        .filter(m -> !Release.isRelease(m.manifest()))
        .filter(m -> counter == 0 || m.manifest().version() == counter)
        .toList();
  }

  public NavigableSet<ModelVersion> numbers(String name, long counter) {
    NavigableSet<ModelVersion> numbers = new TreeSet<>();
    versions(name, counter).forEach(manifest -> numbers.add(manifest.version()));
    return numbers;
  }

  public boolean isLoaded(SignedManifest manifest) {
    return loaded.containsKey(manifest.id());
  }

  /** Returns whether a model is loaded, or evicted and loaded again on demand. */
  public boolean isServed(SignedManifest manifest) {
    return isLoaded(manifest) || served.evicted().contains(manifest.id());
  }

  public boolean isPinned(Digest id) {
    return served.isPinned(id);
  }

  public void setPinned(SignedManifest manifest, boolean pinned) throws IOException {
    served.setPinned(manifest.id(), pinned);
  }

  public boolean isOnlyPushed(Digest id) {
    return served.isOnlyPushed(id);
  }

  /** Pins a model for its push, unless an operator has pinned it already. */
  public void pinPushed(SignedManifest manifest) throws IOException {
    if (!isServed(manifest) || !isPinned(manifest.id())) {
      served.setPinned(manifest.id(), true);
      served.setPushed(manifest.id());
    }
  }

  /** Gives a model the pin of another, whose place it takes. */
  public void passPin(SignedManifest from, SignedManifest to) throws IOException {
    served.setPinned(to.id(), isPinned(from.id()));
    if (isOnlyPushed(from.id())) {
      served.setPushed(to.id());
    }
  }

  public LoadRules rules(SignedManifest manifest) {
    return rules.apply(manifest.manifest().name());
  }

  /** The manifest with the engine parameters that placement overrides on this node. */
  public Manifest configured(SignedManifest manifest) {
    return rules(manifest).applyTo(manifest.manifest());
  }

  public void setRules(Function<String, LoadRules> byName) {
    rules = byName;
  }

  public int freeSlots() {
    return config.maxModels() - catalogue.all().size();
  }

  public long lendableDiskBytes() {
    try {
      return reserve.lendableBytes();
    } catch (IOException e) {
      LOG.debug("cannot read the size of the disk", e);
      return 0;
    }
  }

  public long freeDiskBytes() {
    try {
      return reserve.spareBytes();
    } catch (IOException e) {
      LOG.debug("cannot read the free disk space", e);
      return 0;
    }
  }

  public List<SignedManifest> loaded() {
    return List.copyOf(loaded.values());
  }

  /** The models that were loaded when the node last stopped. */
  public List<Digest> previouslyLoaded() {
    return served.loaded();
  }

  /** The models that were served from disk when the node last stopped. */
  public List<Digest> previouslyEvicted() {
    return served.evicted();
  }

  /** Forgets that a model was served. */
  public void unlist(Digest id) {
    served.remove(id);
    publish();
  }

  /**
   * Throws {@code FULL} if a file is too large, or a new model exceeds the model limit or disk
   * space.
   *
   * @param promisedBytes the further bytes that are needed, or negative if fewer are
   */
  public void requireRoom(SignedManifest manifest, long promisedBytes, int borrowedSlots)
      throws ModelException {
    for (Manifest.File file : manifest.manifest().files()) {
      if (file.bytes() > config.maxFileBytes()) {
        throw new ModelException(
            Code.FULL,
            "file '%s' of %s has %d bytes, this node takes at most %d"
                .formatted(file.name(), manifest, file.bytes(), config.maxFileBytes()));
      }
    }
    if (catalogue.get(manifest.id()).isPresent()) {
      return;
    }
    if (freeSlots() + borrowedSlots <= 0) {
      throw new ModelException(
          Code.FULL,
          "this node keeps "
              + config.maxModels()
              + " versions already; remove one that is idle, or run `rhizome model gc --old-versions`");
    }
    try {
      reserve.require(promisedBytes + missingBytes(manifest));
    } catch (IOException e) {
      throw new ModelException(Code.FULL, manifest + ": " + e.getMessage(), e);
    }
  }

  /** The size of the model's files that the store lacks. */
  long missingBytes(SignedManifest manifest) throws IOException {
    long missing = 0;
    for (Manifest.File file : manifest.manifest().files()) {
      missing += store.has(file) ? 0 : file.bytes();
    }
    return missing;
  }

  /** Stores the manifest of a model whose files are all in the store. */
  public void keep(SignedManifest manifest) throws IOException {
    store.put(manifest);
    catalogue.add(manifest);
    publish();
  }

  /** Stores another signature of a stored model. */
  public void replaceSignature(SignedManifest manifest) throws IOException {
    store.put(manifest);
    catalogue.replace(manifest);
    loaded.replace(manifest.id(), manifest);
  }

  /** Deletes a model. The files go first, because a full disk needs their space for the lists. */
  public void remove(SignedManifest manifest) throws IOException {
    store.remove(manifest);
    served.remove(manifest.id());
    catalogue.remove(manifest.id());
    uses.remove(manifest.id());
    publish();
  }

  /**
   * Marks a stored model as loaded and persists that. If the write fails, the model is still
   * served, and calling again retries the write.
   */
  public void serve(SignedManifest manifest) throws IOException {
    loaded.put(manifest.id(), manifest);
    use(manifest.id()).open();
    try {
      served.load(manifest.id());
    } finally {
      publish();
    }
  }

  /** Returns the device that a user chose for the model, or the configured default. */
  public DeviceChoice device(SignedManifest manifest) {
    return served
        .device(manifest.id())
        .orElse(Objects.requireNonNullElse(rules(manifest).device(), config.device()));
  }

  /** Keeps the device that a user chose for a model, until the model is unloaded. */
  public void choose(SignedManifest manifest, DeviceChoice device) throws IOException {
    served.choose(manifest.id(), device);
  }

  /** Marks a model as evicted: it stays served, and the next request reloads it. */
  public void evict(SignedManifest manifest) {
    loaded.remove(manifest.id());
    try {
      served.evict(manifest.id());
    } catch (IOException e) {
      LOG.warn("{} is evicted, but that state could not be saved: {}", manifest, e.getMessage());
    }
    publish();
  }

  /** Stops serving a loaded or evicted model. Returns false if it was not served. */
  public boolean retire(SignedManifest manifest) {
    boolean was = isServed(manifest);
    loaded.remove(manifest.id());
    served.remove(manifest.id());
    publish();
    return was;
  }

  /** Throws if the disk is read-only, so that a restart would undo a change. */
  public void requireWritable() throws IOException {
    served.requireWritable();
  }

  /** Flushes delayed writes. */
  public void save() throws IOException {
    served.save();
  }

  /** Sets the callback that sees each new state before the peers do. It must not block. */
  public void beforeAdvertising(Consumer<List<Residency>> callback) {
    beforeAdvertising = callback;
  }

  /** Publishes the current state to readers, and advertises it if it changed. */
  public void publish() {
    List<Residency> now = new ArrayList<>();
    List<Digest> evicted = served.evicted();
    for (SignedManifest manifest : models()) {
      Residency.State state =
          isLoaded(manifest)
              ? Residency.State.READY
              : evicted.contains(manifest.id()) ? Residency.State.EVICTED : Residency.State.STORED;
      Manifest about = manifest.manifest();
      now.add(new Residency(about.name(), about.version(), manifest.id().toString(), state));
    }
    ready = new ReadyIndex(loaded.values());
    if (!now.equals(resident)) {
      resident = List.copyOf(now);
      beforeAdvertising.accept(resident);
      // Gossip has one record for each version number.
      VersionManifests manifests = new VersionManifests(now.stream());
      advertise.accept(now.stream().filter(held -> !manifests.isOverruled(held)).toList());
    }
  }
}
