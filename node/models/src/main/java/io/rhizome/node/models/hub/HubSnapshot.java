// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.hub;

import io.rhizome.node.executor.tasks.TaskFiles;
import io.rhizome.node.models.loading.ModelFormat;
import io.rhizome.store.FileModelStore;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A repository at one commit.
 *
 * @param repository owner and name
 * @param commit the commit's id
 * @param licence as the repository states it; empty if it states none
 * @param task as the hub names it; empty if it names none
 * @param convertedFrom the repository of which it is a copy in another format; empty if it is none
 * @param files all its files
 */
public record HubSnapshot(
    String repository,
    String commit,
    String licence,
    String task,
    String convertedFrom,
    List<HubFile> files) {
  /** The suffix of GGUF files. */
  public static final String GGUF = ".gguf";

  /** The suffix of ONNX files. */
  public static final String ONNX = ".onnx";

  /** Whisper writes its text token by token, for which nodes have no task. */
  public static final String WHISPER =
      "is a Whisper model, with which nodes do not transcribe by themselves. Run it in an engine that has"
          + " /v1/audio/transcriptions, such as vLLM or LocalAI, and attach that: `rhizome engine add URL`";

  /** The top folder, or that of a module of sentence-transformers, such as {@code 2_Dense}. */
  private static final String FOLDER = "(\\d+_\\w+/)?";

  private static final String SHARD = "(-\\d+-of-\\d+)?";
  private static final Pattern SAFE_WEIGHTS =
      Pattern.compile(FOLDER + "model" + SHARD + "\\.safetensors");
  private static final Pattern PICKLED_WEIGHTS =
      Pattern.compile(FOLDER + "pytorch_model" + SHARD + "\\.bin");

  /** Configurations, vocabularies, and code that is run only with consent. */
  private static final Pattern SETTINGS =
      Pattern.compile(FOLDER + "\\w[\\w.-]*\\.(json|txt|model|codes|py)");

  /** Larger files with such names are data sets or logs. */
  private static final long MAX_SETTINGS_BYTES = 64 << 20;

  /** The files that hold a whole model of a format that is converted. */
  private static final Pattern CONVERTED = Pattern.compile(".*\\.(pt2|mar|joblib|pkl|ubj)");

  /** Paths at which exporters put the full-precision file. */
  private static final List<String> USUAL = List.of("onnx/model.onnx", "model.onnx");

  public HubSnapshot {
    files = List.copyOf(files);
  }

  /** True if there is a file of that path. */
  public boolean has(String path) {
    return files.stream().anyMatch(file -> file.path().equals(path));
  }

  /** Returns the file at a path, or throws a {@link HubException} that lists the model files. */
  public HubFile file(String path) throws HubException {
    for (HubFile file : files) {
      if (file.path().equals(path)) {
        return requireStorable(file);
      }
    }
    throw new HubException("%s has no file '%s'; it has %s".formatted(repository, path, models()));
  }

  private HubFile requireStorable(HubFile file) throws HubException {
    long most = FileModelStore.DEFAULT_MAX_FILE_BYTES;
    if (file.bytes() > most) {
      throw new HubException(
          String.format(
              Locale.ROOT,
              "'%s' has %.1f GiB, and nodes store files of up to %d GiB: choose a smaller or split one with --file, or attach an engine that runs it; %s has %s",
              file.path(),
              file.bytes() / (double) (1 << 30),
              most >> 30,
              repository,
              models()));
    }
    return file;
  }

  /** Returns a sibling of a file. */
  public HubFile beside(HubFile file, String name) throws HubException {
    return file(file.sibling(name));
  }

  /**
   * The file to run or to convert.
   *
   * @param wanted the user's choice; empty for the full-precision ONNX file, or else the weights
   */
  public HubFile model(String wanted) throws HubException {
    if (!wanted.isEmpty()) {
      return file(wanted);
    }
    if (isWhisper()) {
      throw new HubException(repository + " " + WHISPER);
    }
    List<String> models = models();
    for (String usual : USUAL) {
      if (models.contains(usual)) {
        return file(usual);
      }
    }
    if (models.isEmpty()) {
      Optional<HubFile> weights =
          weightFiles().stream().filter(file -> !file.path().contains("/")).findFirst();
      if (weights.isPresent() && has(TaskFiles.CONFIG)) {
        return weights.get();
      }
      models = matching(CONVERTED).stream().map(HubFile::path).toList();
    }
    if (models.isEmpty()) {
      throw new HubException(
          "%s has no ONNX or GGUF file, and no config.json with weights; name its model with --file. %s"
              .formatted(repository, ModelFormat.ATTACH));
    }
    if (models.size() > 1) {
      throw new HubException(
          "%s has several model files: choose one with --file: %s".formatted(repository, models));
    }
    return file(models.get(0));
  }

  /** Recognises Whisper's family: no other speech model has a normalizer or this name. */
  private boolean isWhisper() {
    return task.equals("automatic-speech-recognition")
        && (has("normalizer.json") || repository.toLowerCase(Locale.ROOT).contains("whisper"));
  }

  private List<String> models() {
    return files.stream().map(HubFile::path).filter(HubSnapshot::isModel).toList();
  }

  private static boolean isModel(String path) {
    return path.endsWith(ONNX) || path.endsWith(GGUF);
  }

  /** Returns whether the repository has weights for its first module. */
  public boolean hasWeights() {
    return weightFiles().stream().anyMatch(file -> !file.path().contains("/"));
  }

  /** Returns whether a file holds weights that need the repository's other files. */
  public static boolean isWeights(String path) {
    return SAFE_WEIGHTS.matcher(path).matches() || PICKLED_WEIGHTS.matcher(path).matches();
  }

  /**
   * Returns the weights that the model's library loads: pickled ones only if a folder has no
   * others.
   */
  public List<HubFile> weightFiles() {
    List<HubFile> safe = matching(SAFE_WEIGHTS);
    Stream<HubFile> pickled =
        matching(PICKLED_WEIGHTS).stream()
            .filter(file ->
                safe.stream().noneMatch(other -> other.sibling("").equals(file.sibling(""))));
    return Stream.concat(safe.stream(), pickled).toList();
  }

  /** Returns the other files that the model's library may read. */
  public List<HubFile> settingsFiles() {
    return matching(SETTINGS).stream().filter(file -> file.bytes() <= MAX_SETTINGS_BYTES).toList();
  }

  private List<HubFile> matching(Pattern pattern) {
    return files.stream().filter(file -> pattern.matcher(file.path()).matches()).toList();
  }
}
