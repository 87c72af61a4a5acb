// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.store;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.store.Digest;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.LongSupplier;

/**
 * Persists the served models across restarts, in {@code loaded.json}, which releases without
 * eviction also read, and {@code evicted.json}. Device choices are in {@code devices.json}.
 *
 * <p>Additions and removals are written immediately. Evictions and reloads can be frequent, so they
 * may be written ten seconds late. Not thread-safe.
 */
public final class ServedSet {
  private static final long DELAY_NANOS = 10_000_000_000L;

  private final StateDirectory directory;
  private final LoadedSet loadedFile;
  private final LoadedSet evictedFile;

  /** Lists the exceptions, so that the models of earlier releases are pinned. */
  private final LoadedSet unpinnedFile;

  /** Lists the models that are pinned only because they were pushed to this node. */
  private final LoadedSet pushedFile;

  private final ChosenDevices devices;
  private final LongSupplier clock;
  private final SortedSet<Digest> loaded;
  private final SortedSet<Digest> evicted;
  private long savedNanos;

  /** Reads the files of that directory. */
  public ServedSet(StateDirectory directory, LongSupplier clock) {
    this.directory = directory;
    String load =
        "load the models that it lacks with `rhizome model load MODEL --on "
            + Problem.THIS_NODE
            + "`";
    String unpin =
        "let placement move its copies with `rhizome model unpin MODEL --on "
            + Problem.THIS_NODE
            + "`";
    this.unpinnedFile = new LoadedSet(directory, "unpinned.json", unpin, List.of());
    this.pushedFile = new LoadedSet(directory, "pushed.json", unpin, List.of());
    this.evictedFile = new LoadedSet(directory, "evicted.json", load, List.of());
    // An unload clears these marks, so they show all served models but those pinned by hand.
    SortedSet<Digest> marked = new TreeSet<>(unpinnedFile.ids());
    marked.addAll(pushedFile.ids());
    marked.removeIf(evictedFile::contains);
    this.loadedFile = new LoadedSet(directory, "loaded.json", load, marked);
    this.devices = new ChosenDevices(directory);
    this.clock = clock;
    this.loaded = new TreeSet<>(loadedFile.ids());
    this.evicted = new TreeSet<>(evictedFile.ids());
    this.evicted.removeAll(loaded);
    this.savedNanos = clock.getAsLong();
  }

  List<Digest> loaded() {
    return List.copyOf(loaded);
  }

  List<Digest> evicted() {
    return List.copyOf(evicted);
  }

  /** The device that a user chose for a model. */
  Optional<DeviceChoice> device(Digest id) {
    return devices.get(id);
  }

  /** Keeps the device for a model until it is {@linkplain #remove removed}. */
  void choose(Digest id, DeviceChoice device) throws IOException {
    devices.put(id, device);
  }

  /** Thread-safe. */
  boolean isPinned(Digest id) {
    return !unpinnedFile.contains(id);
  }

  void setPinned(Digest id, boolean pinned) throws IOException {
    pushedFile.set(id, false);
    unpinnedFile.set(id, !pinned);
  }

  /** Thread-safe. */
  boolean isOnlyPushed(Digest id) {
    return pushedFile.contains(id);
  }

  /** Notes that a push pinned a model. The next {@link #setPinned} ends that. */
  void setPushed(Digest id) throws IOException {
    pushedFile.set(id, true);
  }

  void load(Digest id) throws IOException {
    loaded.add(id);
    saveSoon(!evicted.remove(id));
  }

  void evict(Digest id) throws IOException {
    evicted.add(id);
    saveSoon(!loaded.remove(id));
  }

  /** Works on a full disk too, or that could not be freed. The disk follows once it has room. */
  void remove(Digest id) {
    loaded.remove(id);
    evicted.remove(id);
    devices.remove(id);
    List.of(loadedFile, evictedFile, pushedFile, unpinnedFile).forEach(file -> file.remove(id));
  }

  /** Throws if the disk is read-only, so that a restart would undo a change. */
  void requireWritable() throws IOException {
    directory.requireWritable();
  }

  private void saveSoon(boolean isNew) throws IOException {
    if (isNew || clock.getAsLong() - savedNanos >= DELAY_NANOS) {
      save();
    }
  }

  /** Flushes pending changes, in an order that loses no model in a crash between two files. */
  void save() throws IOException {
    SortedSet<Digest> either = new TreeSet<>(evicted);
    either.addAll(loaded.stream().filter(evictedFile.ids()::contains).toList());
    evictedFile.set(either);
    loadedFile.set(loaded);
    evictedFile.set(evicted);
    savedNanos = clock.getAsLong();
  }
}
