// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.store;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.store.Digest;
import io.rhizome.store.NewerFormatException;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.io.IOException;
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

  private static final StateFormat<SortedMap<Digest, DeviceChoice>> DEVICES =
      StateFormat.reported(
          new StateFormat.Codec<>(ChosenDevices::encode, ChosenDevices::decode),
          "choose each model's device again with `rhizome model load MODEL --device DEVICE --on "
              + Problem.THIS_NODE
              + "`");

  private final StateFile<SortedMap<Digest, DeviceChoice>> file;
  private SortedMap<Digest, DeviceChoice> choices;

  ChosenDevices(StateDirectory directory) {
    file = directory.file("devices.json", DEVICES);
    choices = file.read().orElseGet(TreeMap::new);
  }

  Optional<DeviceChoice> get(Digest id) {
    return Optional.ofNullable(choices.get(id));
  }

  void put(Digest id, DeviceChoice choice) throws IOException {
    SortedMap<Digest, DeviceChoice> next = new TreeMap<>(choices);
    if (!choice.equals(next.put(id, choice))) {
      file.write(next);
      choices = next;
    }
  }

  /** Forgets a choice. The disk follows once it has room. */
  void remove(Digest id) {
    if (choices.remove(id) != null) {
      file.writeEventually(choices);
    }
  }

  private static byte[] encode(SortedMap<Digest, DeviceChoice> choices) throws IOException {
    SortedMap<String, String> texts = new TreeMap<>();
    choices.forEach((id, choice) -> texts.put(id.toString(), choice.toString()));
    return JSON.writeValueAsBytes(texts);
  }

  private static SortedMap<Digest, DeviceChoice> decode(byte[] content) throws IOException {
    JsonNode root = JSON.readTree(content);
    NewerFormatException.refuseAbove(FORMAT, root.path("format").asLong());
    if (!root.isObject()) {
      throw new IllegalArgumentException("it has no object");
    }
    SortedMap<Digest, DeviceChoice> choices = new TreeMap<>();
    for (Map.Entry<String, JsonNode> entry : root.properties()) {
      choices.put(Digest.parse(entry.getKey()), DeviceChoice.parse(entry.getValue().asText()));
    }
    return choices;
  }
}
