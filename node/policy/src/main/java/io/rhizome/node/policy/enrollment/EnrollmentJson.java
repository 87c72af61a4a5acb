// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.node.policy.ResourceKey;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Helpers for the canonical JSON bodies of enrollment resources. */
final class EnrollmentJson {
  static final JsonMapper MAPPER = JsonMapper.builder().build();

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,62}");

  private EnrollmentJson() {}

  static JsonNode read(ResourceKey key, String body) {
    try {
      return MAPPER.readTree(body);
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException(key + ": not JSON: " + e.getOriginalMessage(), e);
    }
  }

  /**
   * Requires a body to equal its canonical form, which catches fields that the parser ignored.
   * Applies only to new writes; committed bodies from other releases stay valid.
   */
  static void requireSame(ResourceKey key, String body, String canonical) {
    if (!body.equals(canonical)) {
      throw new IllegalArgumentException(key + ": should be written as " + canonical);
    }
  }

  static boolean isName(String name) {
    return NAME.matcher(name).matches();
  }

  static String requireName(String field, String name) {
    if (!isName(name)) {
      throw new IllegalArgumentException(
          "%s has 1 to 63 letters, digits, '.', '-', '_', not '%s'".formatted(field, name));
    }
    return name;
  }

  static SortedMap<String, String> texts(JsonNode object) {
    SortedMap<String, String> texts = new TreeMap<>();
    object.properties().forEach(field -> texts.put(field.getKey(), field.getValue().asText()));
    return texts;
  }
}
