// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.output;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Message;
import io.rhizome.node.base.text.MessageJson;

/** Formats protobuf messages as JSON. */
public final class Json {
  public static final ObjectMapper MAPPER = new ObjectMapper();

  private Json() {}

  /**
   * Pretty-printed JSON. Line breaks inside strings are already escaped, so the remaining ones are
   * safe to print.
   */
  public record Document(String text) {}

  public static Document document(JsonNode node) {
    try {
      return new Document(MAPPER.writerWithDefaultPrettyPrinter().writeValueAsString(node));
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("cannot serialize a JSON tree", e);
    }
  }

  public static ObjectNode of(Message message) {
    return MessageJson.of(message);
  }
}
