// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.hub;

import io.rhizome.node.core.models.loading.ConversionAdvice;
import io.rhizome.store.FileModelStore;
import java.util.List;
import java.util.Locale;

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

  private static final String ONNX = ".onnx";

  /** The settings of sentence-transformers, such as the token limit. Optimum exports none. */
  private static final String SENTENCE_SETTINGS =
      "sentence_[a-z-]+_config\\.json|config_sentence_transformers\\.json|modules\\.json|1_Pooling/config\\.json";

  /** Paths at which exporters put the full-precision file. */
  private static final List<String> USUAL = List.of("onnx/model.onnx", "model.onnx");

  /** Formats that can execute arbitrary code when loaded. */
  private static final List<String> PICKLED =
      List.of(".bin", ".pt", ".pth", ".ckpt", ".pkl", ".pickle", ".joblib");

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
   * The ONNX or GGUF file to run.
   *
   * @param wanted the user's choice; empty for the full-precision file
   */
  public HubFile model(String wanted) throws HubException {
    if (!wanted.isEmpty()) {
      String lower = wanted.toLowerCase(Locale.ROOT);
      if (PICKLED.stream().anyMatch(lower::endsWith)) {
        throw new HubException(
            "'%s' is a pickled file, which runs its author's code when it is opened; %s"
                .formatted(wanted, remedy()));
      }
      if (!isModel(lower)) {
        throw new HubException("'%s' is not an ONNX or GGUF file; %s".formatted(wanted, remedy()));
      }
      return file(wanted);
    }
    if (isWhisper()) {
      throw new HubException(repository + " " + ConversionAdvice.WHISPER);
    }
    List<String> models = models();
    for (String usual : USUAL) {
      if (models.contains(usual)) {
        return file(usual);
      }
    }
    if (models.isEmpty()) {
      throw new HubException(repository + " has no ONNX file; " + remedy());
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

  /**
   * Returns export instructions. Optimum infers the task, except that ranking must be given as
   * classification.
   */
  private String remedy() {
    if (isWhisper()) {
      return "it " + ConversionAdvice.WHISPER;
    }
    List<String> settings =
        files.stream()
            .map(HubFile::path)
            .filter(path -> path.matches(SENTENCE_SETTINGS))
            .sorted()
            .toList();
    return (task.equals("text-generation")
            ? "for chat, pull a repository with GGUF files of it; or "
            : "")
        + "export it: pip install 'optimum[onnxruntime]' sentence-transformers"
        + " && optimum-cli export onnx --model "
        + repository
        + (task.equals("text-ranking") ? " --task text-classification" : "")
        + " FOLDER"
        + (settings.isEmpty()
            ? ""
            : " && hf download %s %s --local-dir FOLDER"
                .formatted(repository, String.join(" ", settings)))
        + " && rhizome model push FOLDER --name NAME";
  }
}
