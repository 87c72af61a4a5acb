// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.models.store;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.store.Digest;
import io.rhizome.store.DurableFiles;
import io.rhizome.store.NewerFormatException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The devices that users chose for served models, in the file {@code devices.json}: an object with
 * a device for each manifest id. Earlier releases ignore the file. Not thread-safe.
 */
final class ChosenDevices {
  private static final JsonMapper JSON = new JsonMapper();

  /** A later format has a field {@code "format":2}. */
  private static final int FORMAT = 1;

  private final Path file;
  private final SortedMap<Digest, DeviceChoice> choices = new TreeMap<>();

  /** False after a failed write, which the next call retries. */
  private boolean saved = true;

  /** Reads the file. An unparsable file is renamed, as in {@link LoadedSet}. */
  ChosenDevices(Path file) throws IOException {
    this.file = file;
    if (!Files.exists(file)) {
      return;
    }
    try {
      JsonNode root = JSON.readTree(file.toFile());
      NewerFormatException.refuseAbove(FORMAT, root.path("format").asLong());
      for (Map.Entry<String, JsonNode> entry : root.properties()) {
        choices.put(Digest.parse(entry.getKey()), DeviceChoice.parse(entry.getValue().asText()));
      }
    } catch (JsonProcessingException | IllegalArgumentException e) {
      choices.clear();
      LoadedSet.setAside(file, "its models run on the node's default device", e);
    }
  }

  Optional<DeviceChoice> get(Digest id) {
    return Optional.ofNullable(choices.get(id));
  }

  void put(Digest id, DeviceChoice choice) throws IOException {
    if (!choice.equals(choices.put(id, choice)) || !saved) {
      save();
    }
  }

  void remove(Digest id) throws IOException {
    if (choices.remove(id) != null || !saved) {
      save();
    }
  }

  private void save() throws IOException {
    SortedMap<String, String> texts = new TreeMap<>();
    choices.forEach((id, choice) -> texts.put(id.toString(), choice.toString()));
    saved = false;
    DurableFiles.replace(file, JSON.writeValueAsBytes(texts));
    saved = true;
  }
}
