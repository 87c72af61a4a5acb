// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.publish;

import io.rhizome.client.calls.LinkedFiles;
import io.rhizome.node.executor.GgufOptions;
import io.rhizome.node.executor.tasks.TaskFiles;
import io.rhizome.node.models.loading.ModelFile;
import io.rhizome.node.models.support.ModelException;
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
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome model push}: signs a model's manifest and uploads the model to a node. */
@Command(
    name = "push",
    description = "Convert a model if necessary, sign it and upload it to a node, which tests it.")
public final class ModelPushCommand implements Callable<Integer> {
  static final String TIMER = "timer";
  private static final Set<String> FILE_ENGINES =
      Set.of(ModelFile.ONNX, ModelFile.PYTORCH, GgufOptions.ENGINE);

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin ModelImporter importer = new ModelImporter();

  @Parameters(
      arity = "0..1",
      paramLabel = "FILE",
      description = {
        "An ONNX, GGUF, TorchScript, .pt2, .mar, scikit-learn, XGBoost or LightGBM file;",
        "or a folder of Hugging Face, of Triton, or with an ONNX file. None for the engine echo.",
        "The engine timer needs none, and only stores one."
      })
  @Nullable Path file;

  @Option(names = "--name", description = "The model's name (default: that of its file or folder).")
  String name = "";

  @Option(
      names = "--engine",
      description = "onnx, gguf, pytorch, echo or timer (default: detected from the file).")
  @Nullable String engine;

  @Override
  public Integer call() throws Exception {
    importer.publisher.conversion.validate();
    if (file != null && engine == null) {
      return importer.publish(file, name, nameOf(file), spec);
    }
    if (name.isEmpty() && file == null) {
      throw new ParameterException(
          spec.commandLine(), "pass the model's FILE, or --engine and --name");
    }
    try (WorkFolder work = new WorkFolder()) {
      return importer.publisher.publish(
          name.isEmpty() && file != null ? nameOf(file) : name, model(), work, spec);
    }
  }

  private static String nameOf(Path file) {
    String name = String.valueOf(file.toAbsolutePath().normalize().getFileName());
    return Files.isDirectory(file) ? name : name.replaceFirst("\\.\\w+$", "");
  }

  /** Returns the model for the engine that the user has named. */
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
      LinkedFiles.requireInOwnFolder(file);
      return builtIn(TIMER, new TreeMap<>(Map.of("weights", file)));
    }
    if (engine != null && !FILE_ENGINES.contains(engine)) {
      throw new ConfigException("the engine '" + engine + "' takes no file: leave FILE out");
    }
    LocalModel model = LocalModel.read(file, importer.publisher.describesAll());
    if (engine != null && !engine.equals(model.engine())) {
      throw new ConfigException(
          "%s is a file for the engine '%s': leave --engine out".formatted(file, model.engine()));
    }
    return model;
  }

  private static LocalModel builtIn(String engine, SortedMap<String, Path> files) {
    return new LocalModel(engine, files, List.of(), List.of(), Map.of(), TaskFiles.none());
  }
}
