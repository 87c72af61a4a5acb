// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.node.engines.http.EngineAddress;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Keeps what the node has learned of its engines across restarts, as JSON by their addresses.
 * Thread-safe; {@link #save} and the constructor block on disk.
 */
final class EngineSpeedFile {
  /** Engines that are detached, or not found yet, are remembered up to this number in all. */
  private static final int MAX_ENGINES = 64;

  private static final JsonMapper JSON =
      JsonMapper.builder().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES).build();
  private static final StateFormat<Content> FORMAT =
      StateFormat.derived(
          new StateFormat.Codec<>(JSON::writeValueAsBytes, EngineSpeedFile::decode));

  private final StateFile<Content> file;
  private volatile Map<String, EngineForecaster.Learned> saved;

  private record Content(Map<String, EngineForecaster.Learned> engines) {}

  EngineSpeedFile(StateDirectory state) {
    file = state.file("engine-speeds.json", FORMAT);
    saved = file.read().map(Content::engines).orElse(Map.of());
  }

  /** Throws if a part is missing, so that the file counts as damaged. */
  private static Content decode(byte[] bytes) throws IOException {
    Content content = JSON.readValue(bytes, Content.class);
    content
        .engines()
        .values()
        .forEach(engine -> engine.speeds().values().forEach(Objects::requireNonNull));
    return content;
  }

  EngineForecaster.Learned of(EngineAddress engine) {
    return saved.getOrDefault(engine.toString(), EngineForecaster.Learned.NOTHING);
  }

  /** Writes the file if something was learned. On a full disk, the content waits in memory. */
  synchronized void save(Map<EngineAddress, EngineForecaster.Learned> engines) {
    Map<String, EngineForecaster.Learned> all = new LinkedHashMap<>();
    engines.forEach((address, learned) -> all.put(address.toString(), learned));
    all.values().removeIf(EngineForecaster.Learned.NOTHING::equals);
    saved.forEach((address, learned) -> {
      if (all.size() < MAX_ENGINES) {
        all.putIfAbsent(address, learned);
      }
    });
    if (!all.equals(saved)) {
      saved = all;
      file.writeEventually(new Content(all));
    }
  }
}
