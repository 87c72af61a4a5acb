// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.config;

import io.rhizome.text.ConfigException;
import io.rhizome.text.Urls;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The result of merging the settings file, the environment and flags.
 *
 * @param read the configuration, with defaults in place of invalid values
 * @param values every known key, in alphabetical order
 * @param problems errors with their locations; empty if the configuration is usable
 * @param warnings likely mistakes that have no effect
 */
public record ConfigReport(
    NodeConfig read, List<Value> values, List<String> problems, List<String> warnings) {
  public ConfigReport {
    values = List.copyOf(values);
    problems = List.copyOf(problems);
    warnings = List.copyOf(warnings);
  }

  /**
   * The effective value of a key.
   *
   * @param text the value as written, with paths made absolute; empty if unset
   * @param origin {@code default}, {@code file}, {@code environment} or {@code flag}
   * @param place {@code file:line}, the variable or the flag; empty for a default
   */
  public record Value(String key, String text, String origin, String place) {}

  /**
   * Reads the file, then applies the environment, then flags.
   *
   * @throws ConfigException if the file is missing or is not YAML
   */
  public static ConfigReport read(
      Path file, Map<String, String> environment, SortedMap<String, String> flags)
      throws IOException {
    return readCopy(file, file, environment, flags);
  }

  /** Like {@link #read}, but takes the text from a copy. Relative paths start at the file. */
  public static ConfigReport readCopy(
      Path copy, Path file, Map<String, String> environment, SortedMap<String, String> flags)
      throws IOException {
    return of(
        new Settings(SettingsFile.read(copy), environment, flags),
        file.toAbsolutePath().resolveSibling(""));
  }

  /** Applies the environment to the defaults, as for an empty file in that directory. */
  public static ConfigReport withoutFile(Path directory, Map<String, String> environment) {
    return of(new Settings(new TreeMap<>(), environment, new TreeMap<>()), directory);
  }

  private static ConfigReport of(Settings settings, Path base) {
    NodeConfig config = NodeConfig.read(settings, base);
    settings.finish();
    List<Value> values =
        settings.effective().entrySet().stream()
            .map(entry ->
                new Value(
                    entry.getKey(),
                    Urls.withoutLogins(entry.getValue().text()),
                    entry.getValue().origin().toString(),
                    entry.getValue().place()))
            .toList();
    return new ConfigReport(config, values, settings.problems(), settings.warnings());
  }

  /** Returns the configuration, or throws a {@link ConfigException} listing all problems. */
  public NodeConfig config() {
    if (!problems.isEmpty()) {
      throw new ConfigException(problems);
    }
    return read;
  }
}
