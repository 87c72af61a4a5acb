// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import io.rhizome.node.core.models.loading.ModelFile;
import io.rhizome.node.core.models.support.ModelException;
import io.rhizome.node.executor.GgufOptions;
import io.rhizome.node.executor.tasks.TaskFiles;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome model push}: signs a model's manifest and uploads the model to a node. */
@Command(
    name = "push",
    description = "Sign a model with the operator key and upload it to a node, which tests it.")
final class ModelPushCommand implements Callable<Integer> {
  static final String TIMER = "timer";
  private static final Set<String> FILE_ENGINES =
      Set.of(ModelFile.ONNX, ModelFile.PYTORCH, GgufOptions.ENGINE);

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin ModelPublisher publisher = new ModelPublisher();

  @Parameters(
      arity = "0..1",
      paramLabel = "FILE",
      description = {
        "An ONNX, GGUF or TorchScript file, or a folder with an ONNX file; none for the engine echo.",
        "The engine timer needs none, and only stores one."
      })
  @Nullable Path file;

  @Option(names = "--name", required = true, description = "The model's name.")
  String name = "";

  @Option(
      names = "--engine",
      description = "onnx, gguf, pytorch, echo or timer (default: detected from the file).")
  @Nullable String engine;

  @Override
  public Integer call() throws Exception {
    return publisher.publish(name, model(), spec);
  }

  private LocalModel model() throws IOException, ModelException {
    if (file == null) {
      if (engine == null || FILE_ENGINES.contains(engine)) {
        throw new ConfigException("pass the model's file: FILE.onnx, FILE.gguf or FILE.pt");
      }
      return builtIn(engine, new TreeMap<>());
    }
    if (TIMER.equals(engine)) {
      // The file is never read. It gives the model a size, for experiments with transfers.
      if (!Files.isRegularFile(file)) {
        throw new ConfigException(file + ": no such file");
      }
      return builtIn(TIMER, new TreeMap<>(Map.of("weights", file)));
    }
    if (engine != null && !FILE_ENGINES.contains(engine)) {
      throw new ConfigException("the engine '" + engine + "' takes no file: leave FILE out");
    }
    LocalModel model = LocalModel.read(file, publisher.describesAll());
    if (engine != null && !engine.equals(model.engine())) {
      throw new ConfigException(
          "%s is a file for the engine '%s': leave --engine out".formatted(file, model.engine()));
    }
    return model;
  }

  private static LocalModel builtIn(String engine, SortedMap<String, Path> files) {
    return new LocalModel(
        engine, files, List.of(), List.of(), Map.of(), TaskFiles.none(), List.of());
  }
}
