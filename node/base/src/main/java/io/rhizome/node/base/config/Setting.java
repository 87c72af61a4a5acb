// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.config;

import io.rhizome.text.Urls;
import java.util.Locale;

/**
 * A raw value with its source.
 *
 * @param text the value; list entries are joined by commas
 * @param where the prefix for error messages, such as {@code rhizome.yaml:7: }
 * @param list whether the value was a YAML list
 * @param origin the kind of source
 */
record Setting(String text, String where, boolean list, Origin origin) {
  /** The sources of values, in increasing precedence. */
  enum Origin {
    DEFAULT,
    FILE,
    ENVIRONMENT,
    FLAG;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  static Setting fromFile(String text, String where, boolean list) {
    return new Setting(text, where, list, Origin.FILE);
  }

  static Setting fromEnvironment(String variable, String text) {
    return new Setting(text, variable + ": ", false, Origin.ENVIRONMENT);
  }

  static Setting fromFlag(String key, String text) {
    return new Setting(
        text, "--set " + key + "=" + Urls.withoutLogins(text) + ": ", false, Origin.FLAG);
  }

  static Setting absent(String text) {
    return new Setting(text, "", false, Origin.DEFAULT);
  }

  /** Returns the location, such as {@code rhizome.yaml:7}; empty for a default. */
  String place() {
    return where.isEmpty() ? "" : where.substring(0, where.length() - 2);
  }
}
