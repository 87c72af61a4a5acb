// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.compare;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * A field and the values that it takes.
 *
 * @param path such as {@code workload.rate}, {@code models[0].size} or {@code router.probes}
 * @param values in YAML
 */
public record Sweep(String path, List<String> values) {
  /** Parses {@code FIELD=VALUE}. */
  public static Sweep ofOne(String text) {
    int equals = text.indexOf('=');
    if (equals < 1 || text.substring(equals + 1).isBlank()) {
      throw new IllegalArgumentException(
          "'%s' needs a field and a value, as in workload.rate=10".formatted(text));
    }
    return new Sweep(
        text.substring(0, equals).strip(), List.of(text.substring(equals + 1).strip()));
  }

  /** Parses {@code FIELD=A,B,C}. Commas within brackets and braces belong to a value. */
  public static Sweep ofSeveral(String text) {
    Sweep whole = ofOne(text);
    Set<String> values = new LinkedHashSet<>();
    String list = whole.values().get(0);
    int depth = 0;
    int start = 0;
    for (int i = 0; i <= list.length(); i++) {
      if (i == list.length() || (depth == 0 && list.charAt(i) == ',')) {
        String value = list.substring(start, i).strip();
        if (value.isEmpty() || !values.add(value)) {
          throw new IllegalArgumentException(
              "'%s' has an empty or repeated value; remove it".formatted(text));
        }
        start = i + 1;
      } else if ("[{".indexOf(list.charAt(i)) >= 0) {
        depth++;
      } else if ("]}".indexOf(list.charAt(i)) >= 0) {
        depth--;
      }
    }
    return new Sweep(whole.path(), List.copyOf(values));
  }
}
