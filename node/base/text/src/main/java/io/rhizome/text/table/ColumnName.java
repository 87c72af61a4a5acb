// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text.table;

import java.text.Normalizer;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of a column, reduced to its meaning. {@code Input Tokens} and {@code input_tokens} have
 * the same key; {@code time (ms)} and {@code time_ms} have the key {@code time} and a unit.
 *
 * @param key the letters and digits, in lower case
 * @param unit the unit in brackets, or a unit of time after a space or an underscore; may be empty
 */
public record ColumnName(String key, String unit) {
  private static final Pattern UNIT =
      Pattern.compile("[(\\[]([^()\\[\\]]*)[)\\]]$|[ _](ns|us|μs|ms|s|sec|seconds|min|h)$");
  private static final Pattern OTHER = Pattern.compile("[^\\p{L}\\p{N}]");

  /** Reads a header's cell. */
  public static ColumnName of(String cell) {
    String name = Normalizer.normalize(cell, Normalizer.Form.NFKC).strip().toLowerCase(Locale.ROOT);
    Matcher unit = UNIT.matcher(name);
    if (!unit.find()) {
      return new ColumnName(OTHER.matcher(name).replaceAll(""), "");
    }
    return new ColumnName(
        OTHER.matcher(name.substring(0, unit.start())).replaceAll(""),
        unit.group(unit.group(1) == null ? 2 : 1).strip());
  }
}
