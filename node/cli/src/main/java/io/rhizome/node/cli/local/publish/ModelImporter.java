// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.publish;

import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.LinkedFiles;
import io.rhizome.node.cli.local.convert.Conversion;
import io.rhizome.node.cli.local.convert.Original;
import io.rhizome.node.cli.output.ErrorText;
import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.node.executor.tables.TableSchema;
import io.rhizome.node.models.importing.ServerModel;
import io.rhizome.node.models.importing.TorchServeArchive;
import io.rhizome.node.models.importing.TritonFolder;
import io.rhizome.node.models.loading.ModelFile;
import io.rhizome.node.models.loading.ModelFormat;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.serving.api.json.TableFields;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Brings whatever the user names into a form that nodes run, and publishes it: a model's own file,
 * one that must be converted, or the files of Triton or TorchServe. Shared by push and pull.
 */
final class ModelImporter {
  private static final Pattern NOT_IN_NAMES = Pattern.compile("[^A-Za-z0-9._-]");

  /** The names under which MLflow, MLServer and KServe keep a model in its folder. */
  private static final Pattern ONLY_FILE =
      Pattern.compile("model\\.(pkl|joblib|xgb|ubj|bst|lgb|json|txt|pt2)");

  @Mixin ModelPublisher publisher = new ModelPublisher();

  /**
   * Publishes all models at a path, and returns the exit status.
   *
   * @param name the user's name for the model; empty if they gave none
   * @param sourceName names the model if neither the user nor its files do
   */
  int publish(Path given, String name, String sourceName, CommandSpec spec) throws Exception {
    String own = name.isEmpty() ? NOT_IN_NAMES.matcher(sourceName).replaceAll("-") : name;
    try (WorkFolder work = new WorkFolder()) {
      if (!Files.isDirectory(given)) {
        return publishFile(given, name, own, work, spec);
      }
      if (LocalModel.hasOnnx(given)
          && !(LocalModel.lacksLayers(given) && Original.ofFolder(given).isPresent())) {
        return publisher.publish(own, LocalModel.read(given, publisher.describesAll()), work, spec);
      }
      if (TritonFolder.isModel(given)) {
        return publishVersions(TritonFolder.read(given, work.newFolder()), name, work, spec);
      }
      Optional<Original> original = Original.ofFolder(given);
      if (original.isPresent()) {
        return convert(original.get(), own, work, spec);
      }
      List<Path> models = TritonFolder.modelsIn(given);
      return models.isEmpty()
          ? publishFile(onlyFileIn(given), name, own, work, spec)
          : publishRepository(given, models, name, work, spec);
    }
  }

  private int publishFile(Path file, String name, String own, WorkFolder work, CommandSpec spec)
      throws Exception {
    if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
      throw new ConfigException(file + ": no such file, or not readable");
    }
    Path folder = file.toAbsolutePath().resolveSibling("");
    if (file.endsWith("config.pbtxt")) {
      return publishVersions(TritonFolder.read(folder, work.newFolder()), name, work, spec);
    }
    ModelFormat format = ModelFile.formatOf(file);
    if (format == ModelFormat.TORCHSERVE) {
      LinkedFiles.requireInOwnFolder(file);
      ServerModel model = TorchServeArchive.read(file, publisher.describesAll(), work.newFolder());
      return publishVersions(List.of(model), name, work, spec);
    }
    Optional<Original> original =
        format == ModelFormat.SAFETENSORS
            ? Original.ofFolder(folder)
            : Original.ofFile(file, format);
    return original.isPresent()
        ? convert(original.get(), own, work, spec)
        : publisher.publish(own, LocalModel.read(file, publisher.describesAll()), work, spec);
  }

  private int convert(Original original, String name, WorkFolder work, CommandSpec spec)
      throws Exception {
    ConversionOptions conversion = publisher.conversion;
    conversion.requirePrecisionFits(original);
    original.requireOwnFiles();
    conversion.requireConsent(original);
    PrintWriter err = spec.commandLine().getErr();
    int status = publisher.requireReachable(name, err);
    if (status != 0) {
      return status;
    }
    Conversion converted = conversion.converter(err).convert(original, work.newFolder());
    LocalModel model = LocalModel.read(converted.folder(), publisher.describesAll());
    Path schema = converted.folder().resolve(TableSchema.FILE);
    if (Files.exists(schema)) {
      model =
          model
              .with(new TreeMap<>(Map.of(TableSchema.FILE, schema)))
              .withParameters(
                  TableFields.toParameters(
                      TableSchema.read(converted.folder()), converted.columns(), model.inputs()));
    }
    return publisher.publishConverted(name, model, converted, work, spec);
  }

  private int publishVersions(
      List<ServerModel> versions, String name, WorkFolder work, CommandSpec spec) throws Exception {
    if (versions.size() > 1 && publisher.version > 0) {
      throw new ConfigException(
          "the model has several versions with their own numbers; leave out --model-version");
    }
    for (ServerModel model : versions) {
      int status =
          publisher.publishOfServer(name.isEmpty() ? model.name() : name, model, work, spec);
      if (status != 0) {
        return status;
      }
    }
    return 0;
  }

  /** A model that nodes cannot run does not keep the others back. */
  private int publishRepository(
      Path repository, List<Path> models, String name, WorkFolder work, CommandSpec spec)
      throws Exception {
    if (models.size() > 1 && !name.isEmpty()) {
      throw new ConfigException(
          "this Triton repository has %d models, which keep their names; leave out --name, or push one folder, such as %s"
              .formatted(models.size(), models.get(0)));
    }
    PrintWriter err = spec.commandLine().getErr();
    int status = publisher.requireReachable("model", err);
    if (status != 0) {
      return status;
    }
    for (Path folder : models) {
      try {
        LinkedFiles.requireInside(List.of(folder), repository);
        status =
            Math.max(
                status,
                publishVersions(TritonFolder.read(folder, work.newFolder()), name, work, spec));
      } catch (ConfigException
          | ModelException
          | IllegalArgumentException
          | StatusException
          | StatusRuntimeException e) {
        err.println(
            "rhizome: %s is not pushed: %s".formatted(folder.getFileName(), ErrorText.of(e)));
        status = ExitStatus.FAILED;
      }
    }
    return status;
  }

  private static Path onlyFileIn(Path folder) throws IOException {
    List<String> names;
    try (Stream<Path> entries = Files.list(folder)) {
      names = entries.map(entry -> String.valueOf(entry.getFileName())).toList();
    }
    List<String> models = names.stream().filter(ONLY_FILE.asMatchPredicate()).toList();
    if (models.size() == 1) {
      return folder.resolve(models.get(0));
    }
    String advice;
    if (names.stream().anyMatch(name -> name.endsWith(".gguf"))) {
      advice = "holds GGUF files: pass one of them";
    } else if (names.contains("saved_model.pb")) {
      advice =
          "holds a TensorFlow model; export it to ONNX with its own tools. " + ModelFormat.ATTACH;
    } else if (names.stream().anyMatch(name -> name.endsWith(".py"))) {
      advice = "holds Python code. " + ModelFormat.ATTACH;
    } else {
      advice =
          "holds no ONNX file, no config.json with weights, and no Triton model: pass the model's file";
    }
    throw new ConfigException(folder + " " + advice);
  }
}
