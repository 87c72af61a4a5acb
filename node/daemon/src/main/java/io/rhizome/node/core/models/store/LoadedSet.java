// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.models.store;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.store.Digest;
import io.rhizome.store.DurableFiles;
import io.rhizome.store.NewerFormatException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A set of manifest ids, persisted in a JSON file. Not thread-safe. */
final class LoadedSet {
  private static final Logger LOG = LoggerFactory.getLogger(LoadedSet.class);
  private static final JsonMapper JSON = new JsonMapper();

  /** Format 1 is a plain list. A later format is an object with {@code "format":2}. */
  private static final int FORMAT = 1;

  private final Path file;
  private volatile SortedSet<Digest> ids;

  /** Reads the file. An unparsable file is logged, renamed and treated as empty. */
  LoadedSet(Path file) throws IOException {
    this.file = file;
    this.ids = read(file);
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
      DurableFiles.replace(
          file, JSON.writeValueAsBytes(next.stream().map(Digest::toString).toList()));
      ids = new TreeSet<>(next);
    }
  }

  private static SortedSet<Digest> read(Path file) throws IOException {
    if (!Files.exists(file)) {
      return new TreeSet<>();
    }
    try {
      JsonNode root = JSON.readTree(file.toFile());
      NewerFormatException.refuseAbove(FORMAT, root.path("format").asLong());
      if (!root.isArray()) {
        throw new IllegalArgumentException("it has no list");
      }
      SortedSet<Digest> ids = new TreeSet<>();
      root.forEach(id -> ids.add(Digest.parse(id.asText())));
      return ids;
    } catch (JsonProcessingException | IllegalArgumentException e) {
      setAside(file, "its models are not served; load models again by hand", e);
      return new TreeSet<>();
    }
  }

  /** Renames an unparsable file and logs a warning. */
  static void setAside(Path file, String consequence, Exception why) throws IOException {
    Path aside = file.resolveSibling(file.getFileName() + ".unread");
    Files.move(file, aside, StandardCopyOption.REPLACE_EXISTING);
    LOG.warn(
        "{} cannot be understood: {}. It is kept as {}, and {}",
        file,
        why.getMessage(),
        aside.getFileName(),
        consequence);
  }
}
