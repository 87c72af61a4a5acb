// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.importing;

import io.rhizome.client.calls.LinkedFiles;
import io.rhizome.node.executor.Batching;
import io.rhizome.node.executor.Reshapes;
import io.rhizome.node.executor.local.TopClasses;
import io.rhizome.store.Datatype;
import io.rhizome.store.TensorSpec;
import io.rhizome.text.ConfigException;
import io.rhizome.text.Excerpt;
import io.rhizome.text.TextFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A model's folder in a Triton repository: {@code config.pbtxt}, and a folder for each version. */
public final class TritonFolder {
  private static final String CONFIG = "config.pbtxt";
  private static final Pattern VERSION = Pattern.compile("[1-9]\\d{0,17}");

  /** The files that backends look for if the configuration names none. */
  private static final List<String> MODEL_FILES =
      List.of("model.onnx", "model.pt", "model.py", "model.plan", "model.savedmodel");

  private static final Set<String> BACKENDS =
      Set.of("", "onnxruntime", "onnxruntime_onnx", "pytorch", "pytorch_libtorch");

  /** The PyTorch backend orders tensors by the number in names such as {@code INPUT__1}. */
  private static final Pattern POSITION = Pattern.compile("__(\\d{1,4})$");

  private final Path folder;
  private final Path work;
  private final TextMessage config;
  private final long maxBatchSize;
  private final Map<String, String> parameters = new TreeMap<>();
  private final SortedMap<String, Path> labels = new TreeMap<>();
  private final List<String> notes = new ArrayList<>();

  private TritonFolder(Path folder, Path work) throws IOException {
    this.work = work;
    this.folder = folder;
    Path file = folder.resolve(CONFIG);
    LinkedFiles.requireInside(List.of(file), folder);
    this.config =
        TextMessage.parse(file.toString(), Files.exists(file) ? TextFiles.read(file) : "");
    this.maxBatchSize = config.number("max_batch_size", 0);
  }

  /** Returns whether a folder is that of one model. */
  public static boolean isModel(Path folder) throws IOException {
    return Files.isRegularFile(folder.resolve(CONFIG))
        || versionsIn(folder).stream()
            .map(version -> folder.resolve(version.toString()))
            .anyMatch(
                version -> MODEL_FILES.stream().map(version::resolve).anyMatch(Files::exists));
  }

  /** Returns the folders of a repository's models; none if it is not a repository. */
  public static List<Path> modelsIn(Path repository) throws IOException {
    List<Path> models = new ArrayList<>();
    for (Path folder : foldersIn(repository)) {
      if (isModel(folder)) {
        models.add(folder);
      }
    }
    return models;
  }

  /**
   * Returns the versions that Triton serves, the oldest first. Throws {@link ConfigException} if
   * nodes cannot answer as Triton does.
   *
   * @param work a folder for the files of labels
   */
  public static List<ServerModel> read(Path folder, Path work) throws IOException {
    return new TritonFolder(folder, work).read();
  }

  private List<ServerModel> read() throws IOException {
    requireSupported();
    String name = config.text("name", String.valueOf(folder.toRealPath().getFileName()));
    List<TensorSpec> inputs = readTensors("input");
    List<TensorSpec> outputs = readTensors("output");
    // Without declared tensors, Triton finds out by itself whether the model takes batches.
    if (config.has("max_batch_size") || !inputs.isEmpty()) {
      parameters.put(Batching.MAX_SIZE, Long.toString(maxBatchSize));
    }
    var unusedBatching = config.messages("dynamic_batching");
    String fileName = config.fileName("default_model_filename");
    List<Long> versions = servedVersions();
    if (!config.unusedFields().isEmpty()) {
      notes.add(
          "%s: these settings are not applied: %s"
              .formatted(name, String.join(", ", config.unusedFields())));
    }
    List<ServerModel> models = new ArrayList<>();
    for (long version : versions) {
      models.add(
          new ServerModel(
              name,
              version,
              folder,
              modelFile(folder.resolve(Long.toString(version)), fileName),
              inputs,
              outputs,
              parameters,
              List.of(),
              List.of(),
              labels,
              models.isEmpty() ? notes : List.of()));
    }
    return models;
  }

  private void requireSupported() {
    for (String field : List.of("backend", "platform")) {
      String backend = config.text(field, "");
      if (backend.equals("fil")) {
        throw unsupported(
            "has the backend 'fil'; pushed alone, its XGBoost or LightGBM file is converted");
      }
      if (!BACKENDS.contains(backend)) {
        throw unsupported(
            "has the %s %s, and nodes run only ONNX and TorchScript"
                .formatted(field, Excerpt.of(backend)));
      }
    }
    for (String field :
        List.of("sequence_batching", "ensemble_scheduling", "batch_input", "batch_output")) {
      if (config.has(field)) {
        throw unsupported("uses " + field + ", which nodes do not have");
      }
    }
    if (config.message("model_transaction_policy").flag("decoupled")) {
      throw unsupported("is decoupled, and nodes give one response to a request");
    }
  }

  private List<TensorSpec> readTensors(String side) throws IOException {
    List<TextMessage> declared = new ArrayList<>(config.messages(side));
    if (declared.stream().allMatch(tensor -> position(tensor) >= 0)) {
      declared.sort(Comparator.comparingInt(TritonFolder::position));
    }
    List<TensorSpec> specs = new ArrayList<>();
    for (TextMessage tensor : declared) {
      TensorSpec spec = readTensor(side, tensor);
      if (tensor.has("reshape")) {
        String shape =
            withBatch(tensor.message("reshape").numbers("shape")).stream()
                .map(String::valueOf)
                .collect(Collectors.joining(","));
        parameters.put(Reshapes.parameter(side, spec.name()), shape);
      }
      String labelFile = tensor.fileName("label_filename");
      if (!labelFile.isEmpty()) {
        addLabels(TopClasses.labelFile(specs.size()), labelFile);
      }
      // The model's file has the default of an optional input.
      if (!tensor.flag("optional")) {
        specs.add(spec);
      }
    }
    return specs;
  }

  /** Nodes read labels as UTF-8 without a byte order mark. */
  private void addLabels(String name, String labelFile) throws IOException {
    Path file = inside(folder, labelFile, "label_filename");
    LinkedFiles.requireInside(List.of(file), folder);
    labels.put(name, Files.writeString(work.resolve(name), TextFiles.read(file)));
  }

  private TensorSpec readTensor(String side, TextMessage tensor) {
    String name = tensor.text("name", "");
    String type = tensor.text("data_type", "");
    try {
      Datatype datatype =
          type.equals("TYPE_STRING")
              ? Datatype.BYTES
              : Datatype.valueOf(type.replaceFirst("^TYPE_", ""));
      return new TensorSpec(name, datatype, withBatch(tensor.numbers("dims")));
    } catch (IllegalArgumentException e) {
      throw new ConfigException(
          "%s: %s %s needs a name, a data_type such as TYPE_FP32, and dims of -1 or at least 1; it has %s and %s"
              .formatted(
                  folder.resolve(CONFIG),
                  side,
                  Excerpt.of(name),
                  Excerpt.of(type),
                  Excerpt.of(tensor.numbers("dims").toString())),
          e);
    }
  }

  private static int position(TextMessage tensor) {
    Matcher number = POSITION.matcher(tensor.text("name", ""));
    return number.find() ? Integer.parseInt(number.group(1)) : -1;
  }

  private List<Long> withBatch(List<Long> dimensions) {
    return maxBatchSize > 0
        ? Stream.concat(Stream.of(-1L), dimensions.stream()).toList()
        : dimensions;
  }

  private List<Long> servedVersions() throws IOException {
    List<Long> present = versionsIn(folder);
    TextMessage policy = config.message("version_policy");
    List<Long> served;
    if (!policy.messages("all").isEmpty()) {
      served = present;
    } else if (policy.has("specific")) {
      served =
          present.stream()
              .filter(policy.message("specific").numbers("versions")::contains)
              .toList();
    } else {
      long newest = policy.message("latest").number("num_versions", 1);
      served = present.stream().skip(Math.max(0, present.size() - newest)).toList();
    }
    if (served.isEmpty()) {
      throw new ConfigException(
          "%s has no version to serve: expected a file such as 1/model.onnx that its version_policy allows; it has the versions %s"
              .formatted(folder, present));
    }
    if (served.size() < present.size()) {
      notes.add(
          "%s: of the versions %s, its version_policy serves %s"
              .formatted(folder.getFileName(), present, served));
    }
    return served;
  }

  private Path modelFile(Path version, String configured) throws IOException {
    String name =
        configured.isEmpty()
            ? MODEL_FILES.stream()
                .filter(one -> Files.exists(version.resolve(one)))
                .findFirst()
                .orElse(MODEL_FILES.get(0))
            : configured;
    if (MODEL_FILES.indexOf(name) > 1) {
      throw unsupported("has a " + name + ", and nodes run only ONNX and TorchScript");
    }
    // An ONNX model with several files is a folder.
    return inside(
        version,
        Files.isDirectory(version.resolve(name)) ? name + "/model.onnx" : name,
        "the model");
  }

  /** A configuration must not make the push sign and upload a file from elsewhere. */
  private static Path inside(Path folder, String name, String what) {
    Path file = folder.resolve(name);
    if (!file.toAbsolutePath().normalize().startsWith(folder.toAbsolutePath().normalize())
        || !Files.isRegularFile(file)) {
      throw new ConfigException(
          "%s: %s is %s, which is not a file in that folder"
              .formatted(folder, what, Excerpt.of(name)));
    }
    return file;
  }

  private ConfigException unsupported(String what) {
    return new ConfigException(
        "%s %s. Keep it in Triton, and attach that: `rhizome engine add URL`"
            .formatted(folder, what));
  }

  private static List<Long> versionsIn(Path folder) throws IOException {
    return foldersIn(folder).stream()
        .map(version -> String.valueOf(version.getFileName()))
        .filter(VERSION.asMatchPredicate())
        .map(Long::valueOf)
        .sorted()
        .toList();
  }

  private static List<Path> foldersIn(Path folder) throws IOException {
    try (Stream<Path> entries = Files.list(folder)) {
      return entries.filter(Files::isDirectory).filter(Files::isReadable).sorted().toList();
    }
  }
}
