// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import io.rhizome.gossip.Residency;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.node.models.ModelException.Code;
import io.rhizome.store.Digest;
import io.rhizome.store.DiskReserve;
import io.rhizome.store.FileModelStore;
import io.rhizome.store.Manifest;
import io.rhizome.store.ManifestCatalogue;
import io.rhizome.store.ModelVersion;
import io.rhizome.store.SignedManifest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What this node holds and what of it is loaded, on disk, in memory and as the mesh is told.
 * Changes on the models thread only; {@link #ready}, {@link #resident}, {@link #get} and {@link
 * #all} from any thread.
 */
final class Inventory {
  private static final Logger LOG = LoggerFactory.getLogger(Inventory.class);

  private final ModelsConfig config;
  private final FileModelStore store;
  private final DiskReserve reserve;
  private final ManifestCatalogue catalogue;
  private final ServedSet served;
  private final Consumer<List<Residency>> advertise;
  private final SortedMap<Digest, SignedManifest> loaded = new TreeMap<>();

  private final SortedMap<Digest, ModelUse> uses = new ConcurrentSkipListMap<>();
  private volatile ReadyIndex ready = ReadyIndex.EMPTY;
  private volatile List<Residency> resident = List.of();

  Inventory(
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

  Optional<ReadyModel> ready(String name, long version) {
    return ready.find(name, version).filter(model -> !use(model.id()).isClosed());
  }

  /** The requests of a version that is kept here; any thread. */
  ModelUse use(Digest id) {
    return uses.computeIfAbsent(id, first -> new ModelUse());
  }

  List<Residency> resident() {
    return resident;
  }

  Optional<SignedManifest> get(Digest id) {
    return catalogue.get(id);
  }

  List<SignedManifest> all() {
    return catalogue.all();
  }

  /** The stored versions of a model, oldest first; counter 0 stands for any. */
  List<SignedManifest> versions(String name, long counter) {
    return catalogue.versions(name).stream()
        .filter(m -> counter == 0 || m.manifest().version() == counter)
        .toList();
  }

  NavigableSet<ModelVersion> numbers(String name, long counter) {
    NavigableSet<ModelVersion> numbers = new TreeSet<>();
    versions(name, counter).forEach(manifest -> numbers.add(manifest.version()));
    return numbers;
  }

  boolean isLoaded(SignedManifest manifest) {
    return loaded.containsKey(manifest.id());
  }

  /** Returns whether a model is loaded, or evicted and loaded again on demand. */
  boolean isServed(SignedManifest manifest) {
    return isLoaded(manifest) || served.evicted().contains(manifest.id());
  }

  List<SignedManifest> loaded() {
    return List.copyOf(loaded.values());
  }

  /** The models that were loaded when the node last stopped. */
  List<Digest> wanted() {
    return served.loaded();
  }

  /** {@code FULL} if this manifest is new and there is no room, or a file of it is too large. */
  void requireRoom(SignedManifest manifest) throws ModelException {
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
    if (catalogue.all().size() >= config.maxModels()) {
      throw new ModelException(
          Code.FULL,
          "this node keeps " + config.maxModels() + " versions already; remove one that is idle");
    }
    try {
      long missing = 0;
      for (Manifest.File file : manifest.manifest().files()) {
        missing += store.has(file) ? 0 : file.bytes();
      }
      reserve.require(missing);
    } catch (IOException e) {
      throw new ModelException(Code.FULL, manifest + ": " + e.getMessage(), e);
    }
  }

  /** Keeps a model whose files are all in the store. */
  void keep(SignedManifest manifest) throws IOException {
    store.put(manifest);
    catalogue.add(manifest);
    publish();
  }

  /** Deletes a model. */
  void remove(SignedManifest manifest) throws IOException {
    served.remove(manifest.id());
    store.remove(manifest);
    catalogue.remove(manifest.id());
    uses.remove(manifest.id());
    publish();
  }

  /**
   * Counts a kept model as loaded, from now on and after a restart. It is served even where writing
   * that down fails; calling this again tries that again.
   */
  void serve(SignedManifest manifest) throws IOException {
    loaded.put(manifest.id(), manifest);
    use(manifest.id()).open();
    try {
      served.load(manifest.id());
    } finally {
      publish();
    }
  }

  /** The device for a model: as a user chose, else as configured. */
  DeviceChoice device(SignedManifest manifest) {
    return served.device(manifest.id()).orElse(config.device());
  }

  /** Keeps the device that a user chose for a model, until the model is unloaded. */
  void choose(SignedManifest manifest, DeviceChoice device) throws IOException {
    served.choose(manifest.id(), device);
  }

  /** Counts a loaded model as evicted: it is served, and loaded again for the next request. */
  void evict(SignedManifest manifest) {
    loaded.remove(manifest.id());
    try {
      served.evict(manifest.id());
    } catch (IOException e) {
      LOG.warn("{} is evicted, which could not be written down: {}", manifest, e.getMessage());
    }
    publish();
  }

  /** Serves a model no more, loaded or evicted; false if it was not served. */
  boolean retire(SignedManifest manifest) throws IOException {
    boolean was = isServed(manifest);
    loaded.remove(manifest.id());
    try {
      served.remove(manifest.id());
    } finally {
      publish();
    }
    return was;
  }

  /** Writes down what may wait for some seconds. */
  void save() throws IOException {
    served.save();
  }

  /** Makes the current state visible and, where it changed, advertises it. */
  void publish() {
    List<Residency> now = new ArrayList<>();
    List<Digest> evicted = served.evicted();
    for (SignedManifest manifest : catalogue.all()) {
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
      advertise.accept(resident);
    }
  }
}
