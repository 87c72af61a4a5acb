// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.convert;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.rhizome.client.calls.LinkedFiles;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.executor.tasks.TaskFiles;
import io.rhizome.node.models.hub.HubSnapshot;
import io.rhizome.node.models.loading.ModelFormat;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A model that must be converted before a node can run it.
 *
 * @param path the model's file, or its folder if it is one of Hugging Face
 * @param code what loading it would run, such as "a pickle"; empty if it is only data
 */
public record Original(Path path, Kind kind, String code) {
  /** The architectures that write their answer token by token. */
  private static final Pattern GENERATIVE =
      Pattern.compile(".*(ForCausalLM|LMHeadModel|ForConditionalGeneration|EncoderDecoderModel)");

  private static final String SENTENCE_MODULES = "modules.json";

  /** The files of a folder that may name classes in the repository's own code. */
  private static final List<String> CODE_SETTINGS =
      List.of(
          TaskFiles.CONFIG,
          "tokenizer_config.json",
          "preprocessor_config.json",
          "processor_config.json");

  /** The settings, vocabularies, code and weights that the libraries read from a folder. */
  private static final Pattern LOADED =
      Pattern.compile(
          "(?s).*\\.(json|txt|model|codes|spm|tiktoken|tokenizer|jinja|py|safetensors|bin|pth)");

  /** A module of sentence-transformers may hold the folders of further modules. */
  private static final int MODULE_DEPTH = 3;

  private static final String SAFE_WEIGHTS = ".*\\.safetensors";
  private static final String PICKLED_WEIGHTS = "pytorch_model.*\\.bin";
  private static final int MAX_SETTINGS_BYTES = 16 << 20;

  /** The kinds that {@code convert.py} knows, by their names in lower case. */
  enum Kind {
    TRANSFORMERS(PythonPackages.NETWORKS),
    TIMM(PythonPackages.NETWORKS),
    PT2(PythonPackages.NETWORKS),
    INT8(PythonPackages.ONNX),
    PICKLE(PythonPackages.TABLES),
    XGBOOST(PythonPackages.TABLES),
    LIGHTGBM(PythonPackages.TABLES);

    final PythonPackages packages;

    Kind(PythonPackages packages) {
      this.packages = packages;
    }
  }

  /** Returns true for a model of scikit-learn, XGBoost or LightGBM. */
  public boolean isOfTables() {
    return kind.packages == PythonPackages.TABLES;
  }

  /** Returns the original in a file; empty if its format is not one that is converted. */
  public static Optional<Original> ofFile(Path file, ModelFormat format) {
    return Optional.ofNullable(
        switch (format) {
          case EXPORTED_PROGRAM -> new Original(file, Kind.PT2, "a .pt2 file, which holds pickles");
          case PICKLE -> new Original(file, Kind.PICKLE, "a pickle");
          case XGBOOST -> new Original(file, Kind.XGBOOST, "");
          case LIGHTGBM -> new Original(file, Kind.LIGHTGBM, "");
          default -> null;
        });
  }

  /** Returns the original in a folder with {@code config.json} and weights; else empty. */
  public static Optional<Original> ofFolder(Path folder) throws IOException {
    if (!Files.isRegularFile(folder.resolve(TaskFiles.CONFIG))) {
      return Optional.empty();
    }
    requireNotGenerative(folder, folder.toString());
    if (!hasFile(folder, SAFE_WEIGHTS) && !hasFile(folder, PICKLED_WEIGHTS)) {
      return Optional.empty();
    }
    JsonNode config = settings(folder.resolve(TaskFiles.CONFIG));
    boolean timm = config.has("architecture") && !config.has("model_type");
    String code =
        hasOwnCode(folder)
            ? "a model with Python code of its own"
            : hasPickledWeights(folder) ? "a model with pickled weights" : "";
    return Optional.of(new Original(folder, timm ? Kind.TIMM : Kind.TRANSFORMERS, code));
  }

  /**
   * Refuses a model that generates text, by the settings in its folder.
   *
   * @param name names the model in the message
   */
  public static void requireNotGenerative(Path folder, String name) throws IOException {
    String architecture =
        settings(folder.resolve(TaskFiles.CONFIG)).at("/architectures/0").asText();
    if (architecture.startsWith("WhisperForConditional")) {
      throw new ConfigException(name + " " + HubSnapshot.WHISPER);
    }
    if (GENERATIVE.matcher(architecture).matches()
        && !Files.exists(folder.resolve(SENTENCE_MODULES))) {
      throw new ConfigException(
          "%s generates text (%s), which nodes do only with GGUF files. Pull a repository with those, or run it in an engine such as Ollama or vLLM, and attach that: `rhizome engine add URL`"
              .formatted(name, architecture));
    }
  }

  /** Returns whether a folder has an embedder with further modules, such as a Dense layer. */
  public static boolean hasLayersAfterPooling(Path folder) throws IOException {
    List<String> modules =
        settings(folder.resolve(SENTENCE_MODULES)).findValuesAsText("type").stream()
            .map(type -> type.replaceFirst(".*\\.", ""))
            .toList();
    return modules.contains("Pooling")
        && !List.of("Transformer", "Pooling", "Normalize").containsAll(modules);
  }

  /**
   * Throws {@link ConfigException} if the model's library might read a file outside its folder:
   * through a link, or by a path in its settings.
   */
  public void requireOwnFiles() throws IOException {
    if (!Files.isDirectory(path)) {
      LinkedFiles.requireInOwnFolder(path);
      return;
    }
    requireOwnFiles(path, 1);
    for (String module : settings(path.resolve(SENTENCE_MODULES)).findValuesAsText("path")) {
      if (!module.isEmpty() && Files.isDirectory(path.resolve(module))) {
        requireOwnFiles(path.resolve(module), MODULE_DEPTH);
      }
    }
  }

  private void requireOwnFiles(Path folder, int depth) throws IOException {
    LinkedFiles.requireInside(List.of(folder), path);
    List<Path> files;
    try (Stream<Path> all = Files.walk(folder.toRealPath(), depth)) {
      files =
          all.filter(file -> depth > 1 || LOADED.matcher(file.toString()).matches())
              .sorted()
              .toList();
    }
    LinkedFiles.requireInside(files, path);
    for (Path index : files) {
      if (index.toString().endsWith(".index.json")) {
        Stream<String> shards =
            settings(index).path("weight_map").valueStream().map(JsonNode::asText);
        LinkedFiles.requireInside(shards.distinct().map(index::resolveSibling).toList(), path);
      }
    }
  }

  private static boolean hasOwnCode(Path folder) throws IOException {
    for (String name : CODE_SETTINGS) {
      if (settings(folder.resolve(name)).hasNonNull("auto_map")) {
        return true;
      }
    }
    return settings(folder.resolve(SENTENCE_MODULES)).findValuesAsText("type").stream()
        .anyMatch(type -> !type.startsWith("sentence_transformers."));
  }

  /**
   * Finds the usual pickles in the folder of each module, so that the user is asked early. The
   * libraries prefer safetensors. Without consent, {@code convert.py} refuses any other pickle.
   */
  private static boolean hasPickledWeights(Path folder) throws IOException {
    List<String> modules = new ArrayList<>(List.of(""));
    modules.addAll(settings(folder.resolve(SENTENCE_MODULES)).findValuesAsText("path"));
    for (String module : modules) {
      Path own = folder.resolve(module);
      JsonNode shards = settings(own.resolve("model.safetensors.index.json")).path("weight_map");
      if (!shards.valueStream().allMatch(shard -> shard.asText().matches(SAFE_WEIGHTS))) {
        return true;
      }
      if (Files.isDirectory(own)
          && hasFile(own, PICKLED_WEIGHTS)
          && !hasFile(own, "model\\.safetensors(\\.index\\.json)?")) {
        return true;
      }
    }
    return false;
  }

  private static boolean hasFile(Path folder, String pattern) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files.anyMatch(file -> String.valueOf(file.getFileName()).matches(pattern));
    }
  }

  private static JsonNode settings(Path file) throws IOException {
    if (!Files.isRegularFile(file)) {
      return MissingNode.getInstance();
    }
    try (InputStream in = Files.newInputStream(file)) {
      // Python writes Infinity and NaN.
      return Json.MAPPER
          .reader()
          .with(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS)
          .readTree(in.readNBytes(MAX_SETTINGS_BYTES));
    } catch (JsonProcessingException e) {
      throw new ConfigException(file + " is not valid JSON: " + e.getOriginalMessage(), e);
    }
  }
}
