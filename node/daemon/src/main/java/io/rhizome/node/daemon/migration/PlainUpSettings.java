// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.migration;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.store.DurableFiles;
import io.rhizome.text.InputException;
import io.rhizome.text.TextFiles;
import io.rhizome.text.YamlDocument;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Migrates the settings that a plain {@code rhizome up} of release 0.3 wrote. That command searched
 * for engines once at each start, although no setting said so. This appends the settings that mean
 * the same, in one atomic replacement of the file. Release 0.6 reads them too. Blocks.
 */
public final class PlainUpSettings {
  private static final Logger log = LoggerFactory.getLogger(PlainUpSettings.class);

  private record Implied(String key, String variable, String value) {}

  private static final Implied PORTS =
      new Implied(
          "engineSearch.ports", "RHIZOME_ENGINE_SEARCH_PORTS", "11434,8080,1234,8000,30000");
  private static final Implied REPEAT =
      new Implied("engineSearch.repeat", "RHIZOME_ENGINE_SEARCH_REPEAT", "false");

  private PlainUpSettings() {}

  /**
   * Appends the implied settings that the file lacks, and returns the environment to read it with.
   * If the file cannot be written, as on a full disk, that environment has the settings instead,
   * and the next start tries again.
   *
   * @param source the file, or its intact copy if it is damaged
   */
  public static Map<String, String> migrate(Path source, Path file, Map<String, String> environment)
      throws IOException {
    String text = TextFiles.read(source);
    JsonNode written = YamlDocument.parse(source.toString(), text).root();
    if (has(written, "identity.authority") || has(written, PORTS.key())) {
      return environment;
    }
    List<Implied> missing = has(written, REPEAT.key()) ? List.of(PORTS) : List.of(PORTS, REPEAT);
    if (source.equals(file) && append(file, text, missing)) {
      return environment;
    }
    Map<String, String> variables = new TreeMap<>(environment);
    missing.forEach(setting -> variables.putIfAbsent(setting.variable(), setting.value()));
    return variables;
  }

  /** A key may be written in its section, or with a dot. */
  private static boolean has(JsonNode settings, String key) {
    return settings.has(key) || !settings.at("/" + key.replace('.', '/')).isMissingNode();
  }

  private static boolean append(Path file, String old, List<Implied> settings) {
    try {
      StringBuilder text = new StringBuilder(old);
      text.append("\n# The search for engines on loopback, unless 'engines' is set.\n");
      settings.forEach(setting -> text.append(setting.key() + ": " + setting.value() + "\n"));
      // A file in YAML's flow style, or with an end marker, takes no further lines.
      var _ = YamlDocument.parse(file.toString(), text.toString());
      DurableFiles.replacePrivate(file.toRealPath(), text.toString());
      return true;
    } catch (IOException | InputException e) {
      log.debug("the search for engines is not written to {}", file, e);
      return false;
    }
  }
}
