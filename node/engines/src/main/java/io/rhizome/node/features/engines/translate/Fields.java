// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.engines.translate;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.core.engines.JsonRequestBody;
import io.rhizome.node.protocol.MalformedException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Locale;

/** Reads the fields of JSON objects with their types checked. A null counts as absent. */
final class Fields {
  static final ObjectMapper JSON = new ObjectMapper(JsonRequestBody.JSON.copy());

  private Fields() {}

  /**
   * What a pass over a body finds, before a tree is built of it.
   *
   * @param tokens the number of names, values and brackets
   */
  record Survey(long tokens, boolean hasDimensions) {
    static Survey of(byte[] body) throws IOException {
      long tokens = 0;
      boolean dimensions = false;
      try (JsonParser parser = JsonRequestBody.JSON.createParser(body)) {
        for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
          tokens++;
          dimensions |=
              token.isScalarValue()
                  && token != JsonToken.VALUE_NULL
                  && "dimensions".equals(parser.currentName());
        }
      }
      return new Survey(tokens, dimensions);
    }
  }

  /** Returns a field of that type, or the missing node. */
  static JsonNode get(JsonNode object, String name, JsonNodeType type) throws MalformedException {
    if (!object.hasNonNull(name)) {
      return MissingNode.getInstance();
    }
    JsonNode value = object.path(name);
    if (value.getNodeType() != type) {
      throw new MalformedException(
          "field '%s' must be of type %s, not %s"
              .formatted(name, nameOf(type), nameOf(value.getNodeType())));
    }
    return value;
  }

  private static String nameOf(JsonNodeType type) {
    return type.name().toLowerCase(Locale.ROOT);
  }

  static String text(JsonNode object, String name) throws MalformedException {
    return get(object, name, JsonNodeType.STRING).asText();
  }

  static JsonNode array(JsonNode object, String name) throws MalformedException {
    return get(object, name, JsonNodeType.ARRAY);
  }

  static boolean flag(JsonNode object, String name, boolean absent) throws MalformedException {
    return get(object, name, JsonNodeType.BOOLEAN).asBoolean(absent);
  }

  /** Adds each field under its name in lower case, since Ollama ignores the case of names. */
  static void foldNames(JsonNode value) {
    if (value instanceof ObjectNode object) {
      for (var field : List.copyOf(object.properties())) {
        object.set(field.getKey().toLowerCase(Locale.ROOT), field.getValue());
      }
    }
  }

  static ObjectNode object() {
    return JSON.createObjectNode();
  }

  static byte[] bytes(JsonNode value) {
    try {
      return JSON.writeValueAsBytes(value);
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }
}
