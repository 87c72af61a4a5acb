// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.publish;

import io.rhizome.node.executor.Batching;
import io.rhizome.node.executor.GgufOptions;
import io.rhizome.node.executor.Prompts;
import io.rhizome.node.executor.backend.OnnxBackend;
import io.rhizome.node.executor.backend.TimerBackend;
import io.rhizome.node.executor.backend.TorchSignature;
import io.rhizome.node.executor.tasks.TaskType;
import io.rhizome.node.models.loading.ModelFile;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/** Finds the options of a push that would not do what the user expects. */
final class OptionChecks {
  private static final int MAX_PROMPTS = 16;
  private static final int MAX_PROMPT_CHARS = 1_000;

  private OptionChecks() {}

  /**
   * Returns the manifest's parameters for the prompts of a push. Only embedders of texts have any.
   */
  static Map<String, String> ofPrompts(
      Map<String, String> prompts,
      Optional<TaskSpec> task,
      String engine,
      Map<String, String> parameters) {
    boolean embedsTexts =
        engine.equals(GgufOptions.ENGINE)
            ? GgufOptions.makesVectors(parameters)
            : task.filter(found -> found.name().equals(TaskType.FEATURE_EXTRACTION.id()))
                .isPresent();
    if (!prompts.isEmpty() && !embedsTexts) {
      throw new ConfigException("--prompt is for models that embed only texts; leave it out");
    }
    Map<String, String> named = new TreeMap<>();
    prompts.forEach((name, text) -> {
      if (!name.matches("[A-Za-z0-9][\\w.-]{0,39}")
          || text.length() > MAX_PROMPT_CHARS
          || named.size() == MAX_PROMPTS) {
        throw new ConfigException(
            "--prompt '%s': give up to %d prompts of up to %d characters, each with a name such as query or passage"
                .formatted(name, MAX_PROMPTS, MAX_PROMPT_CHARS));
      }
      named.put(Prompts.PARAMETER_PREFIX + name, text);
    });
    return named;
  }

  /** Refuses parameters that the engine does not know, and invalid ones for batching. */
  static void requireKnown(String engine, Map<String, String> given) {
    if (engine.equals(GgufOptions.ENGINE)) {
      return; // GgufOptions refuses them.
    }
    List<String> known = new ArrayList<>(List.of(Batching.SWITCH, Batching.MAX_SIZE));
    if (engine.equals(ModelFile.ONNX)) {
      known.add(OnnxBackend.THREADS);
    } else if (engine.equals(ModelPushCommand.TIMER)) {
      known.addAll(TimerBackend.PARAMETERS);
    }
    for (String name : given.keySet()) {
      if (!known.contains(name) && !name.equals(Truncation.PERMISSION)) {
        throw new ConfigException(
            "--param: unknown parameter '%s'; the engine '%s' takes %s"
                .formatted(name, engine, known));
      }
    }
    Batching.invalidValueIn(given)
        .ifPresent(fault -> {
          throw new ConfigException("--param: " + fault);
        });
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
