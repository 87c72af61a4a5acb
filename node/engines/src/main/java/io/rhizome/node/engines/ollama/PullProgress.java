// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.HashMap;
import java.util.Map;

/** Sums up the lines of a pull in Ollama, which tell of one layer each. Thread-safe. */
final class PullProgress {
  private static final int MAX_LAYERS = 16_384;

  /** Stands for all layers in the pull of a model of tensors. */
  private static final String WHOLE_MODEL = "sha256:model";

  private final Map<String, Layer> layers = new HashMap<>();

  private record Layer(long doneBytes, long totalBytes) {}

  /** Records the state of a layer. */
  synchronized void set(String digest, long doneBytes, long totalBytes) {
    if (layers.size() < MAX_LAYERS || layers.containsKey(digest)) {
      layers.put(digest, new Layer(Math.min(doneBytes, totalBytes), totalBytes));
    }
  }

  /** Records a line, and returns whether it told of a layer. */
  synchronized boolean read(JsonNode line) {
    if (line.path("digest").asText().equals(WHOLE_MODEL)) {
      layers.clear();
    }
    if (line.has("digest")) {
      set(
          line.path("digest").asText(),
          line.path("completed").asLong(),
          line.path("total").asLong());
    }
    return line.has("digest");
  }

  synchronized long doneBytes() {
    return layers.values().stream().mapToLong(Layer::doneBytes).sum();
  }

  synchronized long totalBytes() {
    return layers.values().stream().mapToLong(Layer::totalBytes).sum();
  }
}
