// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import static java.util.Objects.requireNonNullElse;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.engines.http.EngineAddress;
import io.rhizome.store.NewerFormatException;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Stores the engines that operators attached, as JSON. Only the node's user may read the file,
 * because it contains API keys. Blocks on disk.
 */
public final class EngineFile {

  /** The format that this release writes. A file without a number has this format, too. */
  private static final int FORMAT = 1;

  private static final JsonMapper JSON =
      JsonMapper.builder().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES).build();

  private static final StateFormat<Content> ENGINES =
      StateFormat.reported(
              new StateFormat.Codec<>(EngineFile::encode, EngineFile::decode),
              "attach its engines again with `rhizome engine add URL --on "
                  + Problem.THIS_NODE
                  + "`")
          .secret();

  private final StateDirectory state;
  private final StateFile<Content> file;

  /**
   * The decisions of operators.
   *
   * @param manualPorts the loopback ports that the search skips
   * @param preferred whether this machine answers whenever it is free
   */
  record Content(List<EngineSettings> engines, List<Integer> manualPorts, boolean preferred) {}

  /**
   * The file's content.
   *
   * @param underscored the engines with an underscore in their host's name. Release 0.6 ignores
   *     this list, and would take the whole file for damaged if they were among the others.
   */
  private record Entries(
      long format,
      List<Entry> engines,
      List<Entry> underscored,
      List<Integer> manualPorts,
      boolean preferred) {}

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

  EngineFile(StateDirectory state) {
    this.state = state;
    this.file = state.file("engines.json", ENGINES);
  }

  /** Returns the URLs of the engines that are attached to a node. */
  public static List<String> urlsIn(StateDirectory state) {
    return new EngineFile(state)
        .read().engines().stream().map(engine -> engine.address().toString()).toList();
  }

  /** Returns the engines of the last run. */
  Content read() {
    return file.read().orElse(new Content(List.of(), List.of(), false));
  }

  /** Returns whether {@link #read} found that the file is lost. */
  boolean isLost() {
    return state.lostFiles().stream().anyMatch(lost -> lost.file().equals(file.path()));
  }

  void write(Content content) throws IOException {
    file.write(content);
  }

  private static Content decode(byte[] content) throws IOException {
    JsonNode root = JSON.readTree(content);
    NewerFormatException.refuseAbove(FORMAT, root.path("format").asLong());
    Entries entries = JSON.treeToValue(root, Entries.class);
    return new Content(
        Stream.of(entries.engines(), requireNonNullElse(entries.underscored(), List.<Entry>of()))
            .flatMap(List::stream)
            .map(Entry::settings)
            .toList(),
        List.copyOf(requireNonNullElse(entries.manualPorts(), List.of())),
        entries.preferred());
  }

  private static byte[] encode(Content content) throws IOException {
    Map<Boolean, List<Entry>> entries =
        content.engines().stream()
            .map(engine ->
                new Entry(
                    engine.address().toString(),
                    engine.names(),
                    engine.site(),
                    engine.key(),
                    engine.scope().only(),
                    engine.scope().paths()))
            .collect(
                Collectors.partitioningBy(
                    entry -> EngineAddress.parse(entry.url()).host().contains("_")));
    return JSON.writerWithDefaultPrettyPrinter()
        .writeValueAsBytes(
            new Entries(
                FORMAT,
                entries.getOrDefault(false, List.of()),
                entries.getOrDefault(true, List.of()),
                content.manualPorts(),
                content.preferred()));
  }
}
