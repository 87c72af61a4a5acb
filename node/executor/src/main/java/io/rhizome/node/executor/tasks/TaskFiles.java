// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.rhizome.store.Manifest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The repository files that define a model's task and preprocessing, keyed by path, such as {@code
 * 1_Pooling/config.json}. Manifests have no folders, so their file names replace the slash with a
 * dash.
 */
public final class TaskFiles {
  /** The file that names the model's architecture. */
  public static final String CONFIG = "config.json";

  /** The file with the token limit of a sentence-transformers model. */
  public static final String SENTENCE_CONFIG = "sentence_bert_config.json";

  static final String TOKENIZER = "tokenizer.json";
  static final String TOKENIZER_CONFIG = "tokenizer_config.json";
  static final String PREPROCESSOR = "preprocessor_config.json";
  static final String PROCESSOR = "processor_config.json";

  /** Tokenizers for 100 languages have 17 MB. */
  private static final int MAX_TOKENIZER_BYTES = 32 << 20;

  /** A file with names of 21,000 classes has 1 MB. */
  private static final int MAX_CONFIG_BYTES = 4 << 20;

  /** Python writes Infinity and NaN. */
  private static final ObjectMapper JSON =
      JsonMapper.builder().enable(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS).build();

  private final SortedMap<String, Path> files;

  /** False for a stored model; see {@link ModelSettings#strict}. */
  private final boolean strict;

  private TaskFiles(SortedMap<String, Path> files, boolean strict) {
    this.files = Collections.unmodifiableSortedMap(files);
    this.strict = strict;
  }

  /** Returns an empty set, for a model without a repository. */
  public static TaskFiles none() {
    return new TaskFiles(new TreeMap<>(), true);
  }

  /** Finds the files that tasks read in a copy of a repository. */
  public static TaskFiles in(Path repository) {
    SortedMap<String, Path> files = new TreeMap<>();
    for (String path : TaskType.allFiles()) {
      Path file = repository.resolve(path);
      if (Files.isRegularFile(file)) {
        files.put(path, file);
      }
    }
    return new TaskFiles(files, true);
  }

  /**
   * Returns the files for an ONNX file with that metadata. If it is a YOLO export, a temporary file
   * with the metadata takes the place of these files until the process ends.
   */
  public TaskFiles forOnnx(SortedMap<String, String> metadata) throws IOException {
    if (!metadata.containsKey("names")
        || !(metadata.containsKey("stride") || metadata.containsKey("imgsz"))) {
      return this;
    }
    Path file = Files.createTempFile("rhizome-", ".json");
    file.toFile().deleteOnExit();
    JSON.writeValue(file.toFile(), metadata);
    return new TaskFiles(new TreeMap<>(Map.of(YoloDetection.FILE, file)), strict);
  }

  /** The files of a model. */
  static TaskFiles of(Manifest manifest, Path directory) {
    SortedMap<String, Path> files = new TreeMap<>();
    for (String path : TaskType.allFiles()) {
      String name = nameInManifest(path);
      if (manifest.files().stream().anyMatch(file -> file.name().equals(name))) {
        files.put(path, directory.resolve(name));
      }
    }
    return new TaskFiles(files, false);
  }

  /** The files that a task needs, by their names in a manifest. */
  public SortedMap<String, Path> needed(TaskType task) {
    SortedMap<String, Path> needed = new TreeMap<>();
    files.forEach((path, file) -> {
      if (task.files().contains(path)) {
        needed.put(nameInManifest(path), file);
      }
    });
    return needed;
  }

  private static String nameInManifest(String path) {
    return path.replace('/', '-');
  }

  ModelConfig config() throws IOException {
    return new ModelConfig(settings(CONFIG));
  }

  /** Returns the settings of a file; they are empty if it is absent. */
  ModelSettings settings(String path) throws IOException {
    JsonNode json = json(path);
    if (strict && has(path) && !json.isObject()) {
      throw new IllegalArgumentException(
          "the file '%s' holds no JSON object; copy it from the original model".formatted(path));
    }
    return new ModelSettings(path, json, strict);
  }

  /**
   * Returns the settings that prepare images or sound. Transformers saves them as a part of the
   * processor's file, and formerly in a file of their own.
   *
   * @param parts the names that the part may have
   */
  ModelSettings preprocessor(String... parts) throws IOException {
    ModelSettings processor = settings(PROCESSOR);
    for (String part : parts) {
      if (processor.has(part)) {
        return processor.in(part);
      }
    }
    if (strict && !has(PREPROCESSOR)) {
      throw new IllegalArgumentException(
          "the file '%s' is missing, and no '%s' has '%s'; copy either from the original model"
              .formatted(PREPROCESSOR, PROCESSOR, parts[0]));
    }
    return settings(PREPROCESSOR);
  }

  /** Returns whether the repository has a file of that path. */
  public boolean has(String path) {
    return files.containsKey(path);
  }

  /** A file; {@link IllegalArgumentException} if it is missing or too large. */
  Path file(String path) throws IOException {
    Path file = files.get(path);
    if (file == null) {
      throw new IllegalArgumentException("the file '" + path + "' is missing");
    }
    long bytes = Files.size(file);
    int limit = path.equals(TOKENIZER) ? MAX_TOKENIZER_BYTES : MAX_CONFIG_BYTES;
    if (bytes > limit) {
      throw new IllegalArgumentException(
          "the file '%s' has %d bytes, at most %d are allowed".formatted(path, bytes, limit));
    }
    return file;
  }

  /**
   * Parses a JSON file, or returns a {@link MissingNode} if it is absent. Throws {@link
   * IllegalArgumentException} if it is malformed.
   */
  JsonNode json(String path) throws IOException {
    if (!has(path)) {
      return MissingNode.getInstance();
    }
    ObjectReader reader =
        strict ? JSON.reader(DeserializationFeature.FAIL_ON_TRAILING_TOKENS) : JSON.reader();
    try {
      return reader.readTree(Files.readAllBytes(file(path)));
    } catch (JsonProcessingException e) {
      throw malformed(path, e);
    }
  }

  static IllegalArgumentException malformed(String path, JsonProcessingException e) {
    String line = e.getLocation() == null ? "" : " in line " + e.getLocation().getLineNr();
    return new IllegalArgumentException(
        "the file '%s' is not valid JSON%s: %s".formatted(path, line, e.getOriginalMessage()), e);
  }
}
