// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.engines.continuation;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

/**
 * Asks Ollama whether a chat in OpenAI's or Anthropic's API fits into its context. In those APIs it
 * silently drops the oldest messages. Only its own API has a field that forbids this.
 */
final class ContextCheck {
  private ContextCheck() {}

  /** Returns a body for {@code /api/chat} with the chat's texts, which asks for one token. */
  static ObjectNode of(ObjectNode chat) {
    ObjectNode check = chat.objectNode().put("model", chat.path("model").asText());
    check.put("truncate", false).putObject("options").put("num_predict", 1);
    ArrayNode messages = check.putArray("messages");
    if (chat.hasNonNull("system")) {
      add(messages, "system", chat.path("system"));
    }
    for (JsonNode message : chat.path("messages")) {
      add(messages, message.path("role").asText(), message.path("content"));
    }
    return check;
  }

  private static void add(ArrayNode messages, String role, JsonNode content) {
    StringBuilder text = new StringBuilder(content.asText(""));
    content.forEach(part -> text.append(part.path("text").asText("")));
    messages.addObject().put("role", role).put("content", text.toString());
  }
}
