// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Message;
import io.rhizome.node.text.MessageJson;

/** Protobuf messages as JSON for scripts. */
final class Json {
  static final ObjectMapper MAPPER = new ObjectMapper();

  private Json() {}

  /**
   * JSON in several lines. Line ends within its texts are escaped already, so that its own can
   * stay.
   */
  record Document(String text) {}

  static Document document(JsonNode node) {
    try {
      return new Document(MAPPER.writerWithDefaultPrettyPrinter().writeValueAsString(node));
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("a JSON tree can be written", e);
    }
  }

  static ObjectNode of(Message message) {
    return MessageJson.of(message);
  }
}
