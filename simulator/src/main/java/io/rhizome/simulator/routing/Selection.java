// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A router or placement rule as the command line selects it: {@code prequal:probes=5,quantile=0.9}.
 */
public record Selection(String name, SortedMap<String, String> parameters) {
  /**
   * Parses a name with optional parameters.
   *
   * @throws IllegalArgumentException if a parameter has no value
   */
  public static Selection parse(String text) {
    int colon = text.indexOf(':');
    String name = colon < 0 ? text : text.substring(0, colon);
    SortedMap<String, String> parameters = new TreeMap<>();
    if (colon >= 0) {
      for (String pair : text.substring(colon + 1).split(",", -1)) {
        int equals = pair.indexOf('=');
        if (equals < 1) {
          throw new IllegalArgumentException(
              "'%s' is not a parameter; write for example %s:probes=5".formatted(pair, name));
        }
        parameters.put(pair.substring(0, equals), pair.substring(equals + 1));
      }
    }
    return new Selection(name, parameters);
  }
}
