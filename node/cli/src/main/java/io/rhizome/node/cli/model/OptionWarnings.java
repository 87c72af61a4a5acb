// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import io.rhizome.node.core.models.loading.ModelFile;
import io.rhizome.node.executor.Batching;
import io.rhizome.node.executor.GgufOptions;
import io.rhizome.node.executor.backend.OnnxBackend;
import io.rhizome.node.executor.backend.TimerBackend;
import io.rhizome.node.executor.backend.TorchSignature;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Finds the options of a push that are accepted, but may not do what the user expects. */
final class OptionWarnings {
  private OptionWarnings() {}

  /** Warns of parameters that the engine does not know, and of invalid ones for batching. */
  static List<String> ofParameters(String engine, Map<String, String> given) {
    if (engine.equals(GgufOptions.ENGINE)) {
      return List.of(); // GgufOptions refuses them.
    }
    List<String> known = new ArrayList<>(List.of(Batching.SWITCH, Batching.MAX_SIZE));
    if (engine.equals(ModelFile.ONNX)) {
      known.add(OnnxBackend.THREADS);
    } else if (engine.equals(ModelPushCommand.TIMER)) {
      known.addAll(TimerBackend.PARAMETERS);
    }
    List<String> warnings = new ArrayList<>();
    for (String name : given.keySet()) {
      if (!known.contains(name) && !name.equals(Truncation.PERMISSION)) {
        warnings.add(
            "warning: unknown parameter '%s' is ignored; the engine '%s' takes %s"
                .formatted(name, engine, known));
      }
    }
    Batching.invalidValueIn(given)
        .ifPresent(fault -> warnings.add("warning: " + fault + "; batching is off"));
    return warnings;
  }

  /** Warns if only their order tells several inputs of a TorchScript model apart. */
  static List<String> ofInputs(LocalModel model, List<TensorSpec> inputs) throws IOException {
    if (!model.engine().equals(ModelFile.PYTORCH) || inputs.size() < 2) {
      return List.of();
    }
    TorchSignature signature =
        TorchSignature.read(Objects.requireNonNull(model.files().get("model.pt")));
    List<String> unknown = signature.unknownInputs(inputs);
    return unknown.size() < 2
        ? List.of()
        : List.of(
            "warning: the inputs %s are passed in the declared order, because the file's names are %s; check the order, or use those names"
                .formatted(unknown, signature.arguments()));
  }
}
