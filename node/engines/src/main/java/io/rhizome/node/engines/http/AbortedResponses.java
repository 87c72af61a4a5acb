// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.http;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.regex.Pattern;

/** Recognises an answer without streaming that its engine gave up, and sent with status 200. */
final class AbortedResponses {
  /** The reasons of vLLM and SGLang. */
  private static final Set<String> ABORTED = Set.of("abort", "error");

  /** Spares all other answers the parser. */
  private static final Pattern SUSPICIOUS =
      Pattern.compile("\"(finish_reason\": ?\"(abort|error)\"|done\": ?false)");

  private static final JsonMapper JSON = JsonMapper.builder().build();

  private AbortedResponses() {}

  static boolean isAborted(byte[] body) {
    if (!SUSPICIOUS.matcher(new String(body, StandardCharsets.ISO_8859_1)).find()) {
      return false;
    }
    try {
      JsonNode answer =
          JSON.reader().with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS).readTree(body);
      // Ollama sends its last piece as it is if the runner stops early.
      return !answer.path("done").asBoolean(true)
          || answer
              .path("choices")
              .valueStream()
              .anyMatch(choice -> ABORTED.contains(choice.path("finish_reason").asText()));
    } catch (IOException e) {
      return false;
    }
  }
}
