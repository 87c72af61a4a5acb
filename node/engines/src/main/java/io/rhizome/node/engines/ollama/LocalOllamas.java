// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.engines.AttachedOllama;
import io.rhizome.node.mesh.members.EngineModel;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** The Ollamas that are attached to this node. Thread-safe; does not block. */
record LocalOllamas(Supplier<List<AttachedOllama>> attached, NodeRuntime runtime) {
  /** A model in one Ollama. */
  record Held(OllamaApi api, EngineModel model) {}

  /** Returns the copies of a model, by its name in the mesh. */
  List<Held> holding(String model) {
    return attached.get().stream()
        .flatMap(ollama ->
            ollama.model(model).map(own -> new Held(new OllamaApi(ollama, runtime), own)).stream())
        .toList();
  }

  /** Returns a copy of a model on this machine. */
  Optional<Held> onThisMachine(String model) {
    return holding(model).stream().filter(held -> held.api().ollama().isLocal()).findFirst();
  }

  /** Returns the Ollama that gets new models: the first one on this machine. */
  Optional<OllamaApi> receiver() {
    return attached.get().stream()
        .filter(AttachedOllama::isLocal)
        .findFirst()
        .map(ollama -> new OllamaApi(ollama, runtime));
  }
}
