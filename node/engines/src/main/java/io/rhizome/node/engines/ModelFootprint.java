// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.mesh.v1.EngineModelInfo;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The room that a model takes, as far as Ollama or llama.cpp tell it. Unknown values are 0 or
 * empty.
 *
 * @param memoryBytes the memory that it takes now
 * @param gpuBytes the part of that on GPUs
 */
public record ModelFootprint(long sizeBytes, String quantization, long memoryBytes, long gpuBytes) {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Pattern QUANTIZATION = Pattern.compile("(?!unknown$)[\\w.-]{1,32}");

  static ModelFootprint of(@Nullable EngineModelInfo known) {
    EngineModelInfo info = known == null ? EngineModelInfo.getDefaultInstance() : known;
    JsonNode tag = parse(info.getTag());
    JsonNode running = parse(info.getRunning());
    String quantization = tag.at("/details/quantization_level").asText();
    return new ModelFootprint(
        tag.path("size").asLong(parse(info.getListed()).at("/meta/size").asLong()),
        QUANTIZATION.matcher(quantization).matches() ? quantization : "",
        running.path("size").asLong(),
        running.path("size_vram").asLong());
  }

  private static JsonNode parse(String json) {
    try {
      return JSON.readTree(json);
    } catch (JsonProcessingException e) {
      return JSON.missingNode();
    }
  }
}
