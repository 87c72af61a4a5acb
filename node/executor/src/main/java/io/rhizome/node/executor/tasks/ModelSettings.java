// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.function.Predicate;

/**
 * One JSON object of a model's configuration files. A key whose value is null counts as absent.
 *
 * @param source the file, and the keys that lead to the object, for messages
 * @param strict true at a push, when a value that cannot be applied throws {@link
 *     IllegalArgumentException}; false for a stored model, which must keep its task
 */
record ModelSettings(String source, JsonNode json, boolean strict) {
  private static final int MAX_SHOWN = 100;

  boolean has(String key) {
    return json.hasNonNull(key);
  }

  JsonNode get(String key) {
    return json.path(key);
  }

  /** Returns the object under a key; it is empty if the key is absent. */
  ModelSettings in(String key) {
    expect(key, JsonNode::isObject, "an object");
    return new ModelSettings(source + ", in '" + key + "'", get(key), strict);
  }

  /** Returns these settings if they have the key, else the others. */
  ModelSettings or(ModelSettings others, String key) {
    return has(key) ? this : others;
  }

  boolean flag(String key, boolean otherwise) {
    expect(key, value -> value.isBoolean() || value.isInt(), "true or false");
    return get(key).asBoolean(otherwise);
  }

  double number(String key, double otherwise) {
    expect(key, value -> value.isNumber() && !Double.isNaN(value.asDouble()), "a number");
    return get(key).asDouble(otherwise);
  }

  /** Reads a size. Values such as -1 and 10^30 stand for none. */
  int size(String key, int otherwise) {
    double size = number(key, 0);
    return size >= 1 && size < Integer.MAX_VALUE ? (int) size : otherwise;
  }

  String text(String key, String otherwise) {
    expect(key, JsonNode::isTextual, "a text");
    return get(key).isTextual() ? get(key).asText() : otherwise;
  }

  /** Reads one of the known texts. The first is the default. */
  String oneOf(String key, String... known) {
    List<String> choices = List.of(known);
    expect(key, value -> choices.contains(value.asText()), "one of " + choices);
    return choices.contains(get(key).asText()) ? get(key).asText() : known[0];
  }

  private void expect(String key, Predicate<JsonNode> valid, String expected) {
    if (has(key) && !valid.test(get(key))) {
      refuse(key, "expected " + expected);
    }
  }

  /** Refuses the task at a push, because the key's value cannot be applied. */
  void refuse(String key, String reason) {
    if (strict) {
      String value = has(key) ? get(key).toString() : "not set";
      String shown = value.length() > MAX_SHOWN ? value.substring(0, MAX_SHOWN) + "..." : value;
      throw new IllegalArgumentException(
          "%s: '%s' is %s; %s".formatted(source, key, shown, reason));
    }
  }
}
