// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The router that a {@code Route} selects, or the rule that a {@code Placement} selects.
 *
 * @param name the name; empty if unspecified
 * @param parameters the parameters, as text
 */
public record RouterSpec(String name, SortedMap<String, String> parameters) {
  public RouterSpec {
    parameters = Collections.unmodifiableSortedMap(new TreeMap<>(parameters));
  }

  /** Reads the spec of a {@code Route} that follows the schema. */
  public static RouterSpec of(JsonNode spec) {
    return read(spec.path("router"));
  }

  /** Reads the spec of a {@code Placement} that follows the schema. */
  static RouterSpec ofRule(JsonNode spec) {
    return read(spec.path("rule"));
  }

  private static RouterSpec read(JsonNode selection) {
    SortedMap<String, String> parameters = new TreeMap<>();
    selection
        .path("parameters")
        .properties()
        .forEach(entry -> parameters.put(entry.getKey(), entry.getValue().asText()));
    return new RouterSpec(selection.path("name").asText(""), parameters);
  }
}
