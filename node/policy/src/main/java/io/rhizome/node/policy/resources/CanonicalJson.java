// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.math.BigDecimal;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/** Reads and writes canonical JSON: sorted keys, no spaces. */
public final class CanonicalJson {
  private static final JsonMapper JSON = new JsonMapper();

  private CanonicalJson() {}

  /** Reads the body of a resource, which policy has checked. */
  public static JsonNode read(String body) {
    try {
      return JSON.readTree(body);
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException("the spec is not JSON: " + e.getOriginalMessage(), e);
    }
  }

  /** Writes a body with the shortest form of each number: 0.40 as 0.4, and 2.0 as 2. */
  static String text(JsonNode node) {
    return sorted(node, CanonicalJson::shortest).toString();
  }

  /** Returns whether a body has sorted keys and no spaces. Its numbers may have any form. */
  static boolean isCanonical(String body, JsonNode parsed) {
    return sorted(parsed, UnaryOperator.identity()).toString().equals(body);
  }

  private static JsonNode shortest(JsonNode scalar) {
    if (!scalar.isBigDecimal()) {
      return scalar;
    }
    BigDecimal number = scalar.decimalValue().stripTrailingZeros();
    return number.scale() > 0
        ? JsonNodeFactory.instance.numberNode(number)
        : JsonNodeFactory.instance.numberNode(number.toBigInteger());
  }

  private static JsonNode sorted(JsonNode node, UnaryOperator<JsonNode> scalars) {
    if (node.isObject()) {
      TreeMap<String, JsonNode> fields = new TreeMap<>();
      node.properties()
          .forEach(field -> fields.put(field.getKey(), sorted(field.getValue(), scalars)));
      ObjectNode object = JsonNodeFactory.instance.objectNode();
      fields.forEach(object::set);
      return object;
    }
    if (node.isArray()) {
      var array = JsonNodeFactory.instance.arrayNode();
      node.forEach(item -> array.add(sorted(item, scalars)));
      return array;
    }
    return scalars.apply(node);
  }
}
