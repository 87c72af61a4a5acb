// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.engines.translate;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;

/** Writes errors in Ollama's form, {@code {"error":"text"}}. */
final class OllamaErrors {
  private OllamaErrors() {}

  static byte[] of(String message) {
    return Fields.bytes(Fields.object().put("error", message));
  }

  /** Converts an engine's error, which may be an event of a stream, or no JSON at all. */
  static byte[] convert(byte[] body) {
    String text = new String(body, StandardCharsets.UTF_8).strip();
    try {
      return of(
          message(Fields.JSON.readTree(text.substring(Math.max(0, text.indexOf('{')))), text));
    } catch (IOException e) {
      return of(text);
    }
  }

  /** Finds the message where OpenAI, LM Studio, SGLang or FastAPI puts it. */
  static String message(JsonNode error, String otherwise) {
    return Stream.of("/error/message", "/error", "/message", "/detail")
        .map(error::at)
        .filter(JsonNode::isTextual)
        .map(JsonNode::asText)
        .findFirst()
        .orElse(otherwise);
  }
}
