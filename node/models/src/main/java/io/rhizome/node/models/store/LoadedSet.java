// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.store;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.store.Digest;
import io.rhizome.store.NewerFormatException;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/** A set of manifest ids, persisted in a JSON file. Not thread-safe. */
final class LoadedSet {
  private static final JsonMapper JSON = new JsonMapper();

  /** Format 1 is a plain list. A later format is an object with {@code "format":2}. */
  private static final int FORMAT = 1;

  private static final StateFormat.Codec<SortedSet<Digest>> CODEC =
      new StateFormat.Codec<>(
          ids -> JSON.writeValueAsBytes(ids.stream().map(Digest::toString).toList()),
          LoadedSet::decode);

  private final StateFile<SortedSet<Digest>> file;
  private volatile SortedSet<Digest> ids;

  /**
   * Reads the file.
   *
   * @param remedy the operator's step if the file is lost
   * @param absent the ids if the file is lost, or was never written
   */
  LoadedSet(StateDirectory directory, String name, String remedy, Collection<Digest> absent) {
    this.file = directory.file(name, StateFormat.reported(CODEC, remedy));
    this.ids = file.read().orElseGet(() -> new TreeSet<>(absent));
  }

  /** Thread-safe. */
  boolean contains(Digest id) {
    return ids.contains(id);
  }

  List<Digest> ids() {
    return List.copyOf(ids);
  }

  /** Adds or removes one id, on disk as well. */
  void set(Digest id, boolean listed) throws IOException {
    SortedSet<Digest> next = new TreeSet<>(ids);
    if (listed ? next.add(id) : next.remove(id)) {
      set(next);
    }
  }

  /** Replaces the list, on disk as well. */
  void set(SortedSet<Digest> next) throws IOException {
    if (!next.equals(ids)) {
      file.write(next);
      ids = new TreeSet<>(next);
    }
  }

  /** Removes one id. The disk follows once it has room. */
  void remove(Digest id) {
    SortedSet<Digest> next = new TreeSet<>(ids);
    if (next.remove(id)) {
      file.writeEventually(next);
      ids = next;
    }
  }

  private static SortedSet<Digest> decode(byte[] content) throws IOException {
    JsonNode root = JSON.readTree(content);
    NewerFormatException.refuseAbove(FORMAT, root.path("format").asLong());
    if (!root.isArray()) {
      throw new IllegalArgumentException("it has no list");
    }
    SortedSet<Digest> ids = new TreeSet<>();
    root.forEach(id -> ids.add(Digest.parse(id.asText())));
    return ids;
  }
}
