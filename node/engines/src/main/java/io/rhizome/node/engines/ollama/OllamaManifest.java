// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.rhizome.node.mesh.members.Weights;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.store.Digest;
import io.rhizome.text.Excerpt;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The list of a model's files. Its digest is the model's ID, so its bytes never change on the way.
 *
 * @param layers the weights, projector, template, parameters, licence and configuration
 * @param hasTensors true if each tensor is a layer; Ollama pulls such a model in another way
 * @param needsMlx true if only Ollama's MLX runtime can run the model
 */
record OllamaManifest(
    ByteString bytes, Digest id, List<Layer> layers, boolean hasTensors, boolean needsMlx) {
  /** Enough for models that have a layer for each tensor. */
  static final int MAX_BYTES = 1 << 20;

  /** Keeps the sum of all layers far from an overflow. */
  private static final long MAX_LAYER_BYTES = 1L << 44;

  private static final String TENSOR = "application/vnd.ollama.image.tensor";
  private static final Pattern DIGEST = Pattern.compile("sha256:[0-9a-f]{64}");
  private static final ObjectMapper JSON = new ObjectMapper();

  /** A file of the model. */
  record Layer(String digest, long bytes) {}

  static OllamaManifest parse(ByteString bytes) throws ModelException {
    if (bytes.size() > MAX_BYTES) {
      throw invalid("it has more than " + MAX_BYTES + " bytes");
    }
    JsonNode json;
    try {
      json = JSON.readTree(bytes.toByteArray());
    } catch (IOException e) {
      throw invalid("it is not JSON");
    }
    if (!json.path("layers").isArray() || json.path("layers").isEmpty()) {
      throw invalid("it has no layers");
    }
    Set<Layer> layers = new LinkedHashSet<>();
    for (JsonNode layer : json.path("layers")) {
      layers.add(layer(layer));
    }
    if (!json.path("config").path("digest").asText().isEmpty()) {
      layers.add(layer(json.path("config")));
    }
    boolean hasTensors = json.path("layers").findValuesAsText("mediaType").contains(TENSOR);
    String runner = json.path("runner").asText();
    return new OllamaManifest(
        bytes,
        Digest.sha256(bytes.toByteArray()),
        List.copyOf(layers),
        hasTensors,
        runner.isEmpty() ? hasTensors : runner.equalsIgnoreCase("mlx"));
  }

  private static Layer layer(JsonNode json) throws ModelException {
    String digest = json.path("digest").asText();
    JsonNode size = json.path("size");
    if (!DIGEST.matcher(digest).matches()) {
      throw invalid("a layer has the digest " + Excerpt.of(digest));
    }
    if (!size.isIntegralNumber()
        || !size.canConvertToLong()
        || size.asLong() < 0
        || size.asLong() > MAX_LAYER_BYTES) {
      throw invalid("a layer has the size " + Excerpt.of(size.toString()));
    }
    return new Layer(digest, size.asLong());
  }

  private static ModelException invalid(String why) {
    return new ModelException(
        ModelException.Code.INVALID, "Ollama's manifest is not valid: " + why);
  }

  Optional<Layer> layer(String digest) {
    return layers.stream().filter(layer -> layer.digest().equals(digest)).findFirst();
  }

  long totalBytes() {
    return layers.stream().mapToLong(Layer::bytes).sum();
  }

  /** Returns whether this is the manifest that an engine identifies so. */
  boolean is(@Nullable Weights weights) {
    return weights != null && id.toString().startsWith(weights.digest());
  }
}
