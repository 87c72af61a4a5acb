// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;

/**
 * Stores the engines that operators attached, as JSON. Only the node's user may read the file,
 * because it contains API keys. Blocks on disk.
 */
final class EngineFile {
  private static final JsonMapper JSON =
      JsonMapper.builder().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES).build();

  private final Path file;

  private record Entries(List<Entry> engines) {}

  private record Entry(String url, SortedMap<String, String> names, String site, String key) {}

  EngineFile(Path file) {
    this.file = file;
  }

  /** The engines of the last run; {@link IOException} names a file that cannot be read. */
  List<EngineSettings> read() throws IOException {
    if (!Files.exists(file)) {
      return List.of();
    }
    try {
      return JSON.readValue(file.toFile(), Entries.class).engines().stream()
          .map(
              entry ->
                  new EngineSettings(
                      EngineAddress.parse(entry.url()), entry.names(), entry.site(), entry.key()))
          .toList();
    } catch (IOException | RuntimeException e) {
      throw new IOException(
          file + " cannot be read; move it away and attach its engines again: " + e.getMessage(),
          e);
    }
  }

  void write(List<EngineSettings> engines) throws IOException {
    List<Entry> entries =
        engines.stream()
            .map(
                engine ->
                    new Entry(
                        engine.address().toString(), engine.names(), engine.site(), engine.key()))
            .toList();
    DurableFiles.replacePrivate(
        file, JSON.writerWithDefaultPrettyPrinter().writeValueAsString(new Entries(entries)));
  }
}
