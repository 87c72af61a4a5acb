// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.publish;

import io.rhizome.client.ModelBundle;
import io.rhizome.client.calls.LinkedFiles;
import io.rhizome.node.cli.local.convert.Original;
import io.rhizome.node.executor.GgufOptions;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.backend.OptionalInputs;
import io.rhizome.node.executor.tasks.TaskFiles;
import io.rhizome.node.executor.tasks.TaskType;
import io.rhizome.node.manifest.OnnxFile;
import io.rhizome.node.models.importing.GgufFile;
import io.rhizome.node.models.loading.ModelFile;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.store.TensorSpec;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A model on the user's disk.
 *
 * @param engine the engine that runs the model
 * @param files the path of each file, by its name in the manifest
 * @param inputs the inputs that the file declares, if any
 * @param outputs the outputs that the file declares, if any
 * @param parameters the engine parameters that follow from the file
 * @param repository the task files next to the model
 */
record LocalModel(
    String engine,
    SortedMap<String, Path> files,
    List<TensorSpec> inputs,
    List<TensorSpec> outputs,
    Map<String, String> parameters,
    TaskFiles repository) {
  private static final String ASCII_WORDS =
      ": the model's vectorizer finds only words of ASCII letters and digits, so its answers for other texts would differ from scikit-learn's; push the pipeline's own file, or export it with options={TfidfVectorizer: {\"tokenexp\": r\"[\\pL\\pN_]{2,}\"}}, or the same for CountVectorizer";

  private static final String ONNX_NAME = "model.onnx";
  private static final String ONNX_SUFFIX = ".onnx";

  private static final String ONNX_FOLDER = "onnx";

  /** Folders in which exporters put the ONNX file. */
  private static final List<String> ONNX_FOLDERS = List.of("", ONNX_FOLDER);

  /**
   * Reads a model from a file or folder.
   *
   * @param described true if the user declares inputs and outputs, so they are not read from the
   *     file
   */
  static LocalModel read(Path given, boolean described) throws IOException, ModelException {
    return Files.isDirectory(given)
        ? read(onnxIn(given), described, given)
        : read(given, described, given.toAbsolutePath().resolveSibling(""));
  }

  /**
   * Reads a model whose files may be links within {@code home}, which for Triton holds all
   * versions.
   */
  static LocalModel read(Path file, boolean described, Path home)
      throws IOException, ModelException {
    if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
      throw new ConfigException(file + ": no such file, or not readable");
    }
    LinkedFiles.requireInside(List.of(file), home);
    String engine = ModelFile.engineOf(file);
    if (engine.equals(GgufOptions.ENGINE)) {
      return readGguf(file, home);
    }
    ModelBundle model;
    List<String> optional = List.of();
    Path folder = folderOf(file);
    LinkedFiles.requireInside(
        TaskType.allFiles().stream().map(folder::resolve).toList(), home, folder);
    TaskFiles repository = TaskFiles.in(folder);
    if (engine.equals(ModelFile.PYTORCH)) {
      model = ModelBundle.torchScript(file, List.of(), List.of());
    } else {
      model = described ? ModelBundle.onnx(file, List.of(), List.of()) : ModelBundle.onnx(file);
      OnnxFile onnx = OnnxFile.read(file);
      LinkedFiles.requireInside(model.files().values(), home);
      optional = onnx.externalFiles().isEmpty() ? OptionalInputs.find(file) : optional;
      repository = repository.forOnnx(onnx.metadata());
      if (onnx.findsOnlyAsciiWords()) {
        throw new ConfigException(file + ASCII_WORDS);
      }
    }
    return new LocalModel(
        model.engine(),
        model.files(),
        model.inputs(),
        model.outputs(),
        optional.isEmpty()
            ? Map.of()
            : Map.of(OptionalInputs.PARAMETER, String.join(",", optional)),
        repository);
  }

  /**
   * Reads all parts of a GGUF model. A manifest needs tensors, so two stand for the HTTP bodies.
   */
  private static LocalModel readGguf(Path file, Path home) throws IOException, ModelException {
    List<Path> parts =
        GgufFile.partNames(String.valueOf(file.getFileName())).stream()
            .map(file::resolveSibling)
            .toList();
    LinkedFiles.requireInside(parts, home);
    List<String> names =
        parts.size() == 1 ? List.of("model.gguf") : GgufFile.partNames("model", parts.size());
    SortedMap<String, Path> files = new TreeMap<>();
    for (int i = 0; i < parts.size(); i++) {
      files.put(names.get(i), parts.get(i));
    }
    return new LocalModel(
        GgufOptions.ENGINE,
        files,
        List.of(TensorSpec.parse("request:BYTES[1]")),
        List.of(TensorSpec.parse("response:BYTES[1]")),
        GgufFile.readParameters(parts),
        TaskFiles.none());
  }

  /** Returns the file's parameters, overridden by the user's. */
  SortedMap<String, String> parametersWith(Map<String, String> given) {
    SortedMap<String, String> all = new TreeMap<>(parameters);
    all.putAll(given);
    if (engine.equals(GgufOptions.ENGINE)) {
      try {
        GgufOptions.validate(all);
      } catch (InferenceException e) {
        throw new ConfigException("--param: " + e.getMessage());
      }
    }
    return all;
  }

  /**
   * Returns the folder with the task files: the file's own, or the parent of an {@code onnx}
   * folder.
   */
  private static Path folderOf(Path file) {
    Path folder = file.toAbsolutePath().resolveSibling("");
    return folder.endsWith(ONNX_FOLDER) ? folder.resolveSibling("") : folder;
  }

  /**
   * Returns whether an ONNX file lacks layers of its embedder, such as a Dense one. The export of
   * sentence-transformers holds only the first module, and nodes add only pooling and normalizing.
   */
  static boolean lacksLayers(Path given) throws IOException {
    Path file = Files.isDirectory(given) ? onnxFilesIn(given).get(0) : given;
    return Original.hasLayersAfterPooling(folderOf(file))
        && OnnxFile.read(file).outputs().stream()
            .noneMatch(output -> output.name().equals("sentence_embedding"));
  }

  /** Returns a copy with additional files, keyed by their names in the manifest. */
  LocalModel with(SortedMap<String, Path> more) {
    SortedMap<String, Path> all = new TreeMap<>(files);
    all.putAll(more);
    return new LocalModel(engine, all, inputs, outputs, parameters, repository);
  }

  /** Returns a copy with additional parameters. */
  LocalModel withParameters(Map<String, String> more) {
    Map<String, String> all = new TreeMap<>(parameters);
    all.putAll(more);
    return new LocalModel(engine, files, inputs, outputs, all, repository);
  }

  /** Returns a copy with other inputs and outputs. An empty list keeps those of the file. */
  LocalModel withTensors(List<TensorSpec> in, List<TensorSpec> out) {
    return new LocalModel(
        engine,
        files,
        in.isEmpty() ? inputs : in,
        out.isEmpty() ? outputs : out,
        parameters,
        repository);
  }

  static boolean hasOnnx(Path folder) throws IOException {
    return !onnxFilesIn(folder).isEmpty();
  }

  /** Lists a folder's ONNX files, the full-precision {@code model.onnx} first. */
  private static List<Path> onnxFilesIn(Path folder) throws IOException {
    List<Path> found = new ArrayList<>();
    for (String name : ONNX_FOLDERS) {
      Path inner = folder.resolve(name);
      if (Files.isDirectory(inner)) {
        try (Stream<Path> entries = Files.list(inner)) {
          entries.filter(entry -> entry.toString().endsWith(ONNX_SUFFIX)).forEach(found::add);
        }
      }
    }
    found.sort(
        Comparator.comparing((Path path) -> !path.endsWith(ONNX_NAME)).thenComparing(p -> p));
    return found;
  }

  private static Path onnxIn(Path folder) throws IOException {
    List<Path> found = onnxFilesIn(folder);
    if (found.isEmpty()) {
      throw new ConfigException(folder + " holds no ONNX file: pass the model's file");
    }
    if (found.size() > 1 && !found.get(0).endsWith(ONNX_NAME)) {
      throw new ConfigException(folder + " holds several ONNX files: pass one of " + found);
    }
    return found.get(0);
  }
}
