// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.node.models.weights.WeightsKeeper.Held;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;

/** Keeps across restarts which names' weights this node's engines have had. Thread-safe. */
final class HeldWeightsFile {
  private static final JsonMapper JSON =
      JsonMapper.builder()
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
          .build();
  private static final StateFormat<List<Held>> FORMAT =
      StateFormat.derived(
          new StateFormat.Codec<>(
              JSON::writeValueAsBytes, bytes -> List.of(JSON.readValue(bytes, Held[].class))));

  private final StateFile<List<Held>> file;
  private final Executor blocking;
  private volatile List<Held> latest;

  /** Reads the file. Blocks. */
  HeldWeightsFile(StateDirectory state, Executor blocking) {
    this.file = state.file("engine-weights.json", FORMAT);
    this.blocking = blocking;
    this.latest = file.read().orElse(List.of());
  }

  List<Held> content() {
    return latest;
  }

  /** Writes the file soon, if its content has changed. Call it from one thread at a time. */
  void save(List<Held> held) {
    if (!Set.copyOf(held).equals(Set.copyOf(latest))) {
      latest = held;
      blocking.execute(this::write);
    }
  }

  private synchronized void write() {
    file.writeEventually(latest);
  }
}
