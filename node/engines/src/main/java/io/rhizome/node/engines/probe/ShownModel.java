// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.probe;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * A model as Ollama's {@code /api/show} describes it.
 *
 * @param trainedTokens the largest context that Ollama gives it; 0 if that is unknown
 * @param promptBytes the size of the texts that it adds to each prompt
 */
public record ShownModel(List<String> capabilities, int trainedTokens, int promptBytes) {
  /** A model for which Ollama has not answered yet. Any prompt may be too long for it. */
  static final ShownModel UNKNOWN = new ShownModel(List.of(), 0, Integer.MAX_VALUE);

  private static final int MAX_CAPABILITIES = 16;
  static final Pattern WORD = Pattern.compile("[\\w.+-]{1,32}");

  static ShownModel of(JsonNode shown) {
    JsonNode info = shown.path("model_info");
    return new ShownModel(
        StreamSupport.stream(shown.path("capabilities").spliterator(), false)
            .map(JsonNode::asText)
            .filter(WORD.asMatchPredicate())
            .limit(MAX_CAPABILITIES)
            .toList(),
        info.path(info.path("general.architecture").asText() + ".context_length").asInt(),
        Stream.of("template", "system", "messages")
            .mapToInt(name -> shown.path(name).toString().getBytes(StandardCharsets.UTF_8).length)
            .sum());
  }

  public boolean thinks() {
    return capabilities.contains("thinking");
  }
}
