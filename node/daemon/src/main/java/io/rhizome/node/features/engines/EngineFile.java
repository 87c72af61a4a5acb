// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.engines;

import static java.util.Objects.requireNonNullElse;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.store.NewerFormatException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.SortedMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the engines that operators attached, as JSON. Only the node's user may read the file,
 * because it contains API keys. Blocks on disk.
 */
final class EngineFile {
  private static final Logger log = LoggerFactory.getLogger(EngineFile.class);

  /** The format that this release writes. A file without a number has this format, too. */
  private static final int FORMAT = 1;

  private static final JsonMapper JSON =
      JsonMapper.builder().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES).build();

  private final Path file;
  private final DiskSeal seal;

  private record Entries(long format, List<Entry> engines) {}

  private record Entry(
      String url,
      SortedMap<String, String> names,
      String site,
      String key,
      List<String> only,
      List<String> paths) {
    EngineSettings settings() {
      return new EngineSettings(
          EngineAddress.parse(url),
          names,
          requireNonNullElse(site, ""),
          requireNonNullElse(key, ""),
          new EngineScope(
              requireNonNullElse(only, List.of()), requireNonNullElse(paths, List.of())));
    }
  }

  EngineFile(Path file, DiskSeal seal) {
    this.seal = seal;
    this.file = file;
  }

  /**
   * Returns the engines of the last run. A damaged file, or one of a newer format, is renamed and
   * counts as empty, so that the node starts and the next write loses nothing.
   */
  List<EngineSettings> read() throws IOException {
    if (!Files.exists(file)) {
      return List.of();
    }
    byte[] bytes = seal.read(file);
    try {
      JsonNode root = JSON.readTree(bytes);
      NewerFormatException.refuseAbove(FORMAT, root.path("format").asLong());
      return JSON.treeToValue(root, Entries.class).engines().stream().map(Entry::settings).toList();
    } catch (NewerFormatException e) {
      setAside(String.valueOf(e.getMessage()));
    } catch (IOException | RuntimeException e) {
      // The parser's message may quote an API key.
      setAside("it is not a valid list of engines");
    }
    return List.of();
  }

  private void setAside(String why) throws IOException {
    Path aside = file.resolveSibling(file.getFileName() + ".unread");
    Files.move(file, aside, StandardCopyOption.REPLACE_EXISTING);
    log.warn(
        "{} cannot be understood: {}. It is kept as {}; attach its engines again with `rhizome engine add`",
        file,
        why,
        aside.getFileName());
  }

  void write(List<EngineSettings> engines) throws IOException {
    List<Entry> entries =
        engines.stream()
            .map(
                engine ->
                    new Entry(
                        engine.address().toString(),
                        engine.names(),
                        engine.site(),
                        engine.key(),
                        engine.scope().only(),
                        engine.scope().paths()))
            .toList();
    seal.write(
        file,
        JSON.writerWithDefaultPrettyPrinter().writeValueAsBytes(new Entries(FORMAT, entries)));
  }
}
