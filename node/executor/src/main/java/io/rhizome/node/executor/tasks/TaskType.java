// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import ai.djl.huggingface.tokenizers.jni.LibUtils;
import io.rhizome.node.executor.Prompts;
import io.rhizome.node.executor.steps.ImageMemory;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The supported tasks, named as on the Hugging Face hub. A repository is matched against them in
 * declaration order.
 */
@SuppressWarnings("ImmutableEnumChecker") // Unmodifiable lists, and functions without state.
public enum TaskType {
  /** Does the same as {@link #OBJECT_DETECTION} for a YOLO file, which describes itself. */
  YOLO_DETECTION(
      "object-detection",
      files -> files.has(YoloDetection.FILE),
      List.of(YoloDetection.FILE),
      YoloDetection::describe,
      YoloDetection::new),

  /** Gives a text one number. The hub counts such models as classifiers. */
  TEXT_REGRESSION(
      "text-regression",
      files -> hasOneScore(files, ModelConfig.REGRESSION) && !TextRanking.isCrossEncoder(files),
      TextTokenizer.FILES,
      TextRegression::describe,
      (files, manifest, memory) -> new TextRegression(files, manifest)),

  /** Scores each text's relevance to a query. */
  TEXT_RANKING(
      "text-ranking",
      files ->
          hasOneScore(files, ModelConfig.SINGLE_LABEL)
              || (hasOneScore(files) && TextRanking.isCrossEncoder(files)),
      TextTokenizer.FILES,
      TextRanking::describe,
      (files, manifest, memory) -> new TextRanking(files, manifest)),

  /** Classifies a text. */
  TEXT_CLASSIFICATION(
      "text-classification",
      files -> files.config().isFor("SequenceClassification"),
      TextTokenizer.FILES,
      TextClassification::describe,
      (files, manifest, memory) -> TextClassification.load(files, manifest)),

  /** Finds named entities in a text. */
  TOKEN_CLASSIFICATION(
      "token-classification",
      files -> files.config().isFor("TokenClassification"),
      TextTokenizer.FILES,
      TokenClassification::describe,
      (files, manifest, memory) -> TokenClassification.load(files, manifest)),

  /** Classifies an image. */
  IMAGE_CLASSIFICATION(
      "image-classification",
      files -> files.config().isFor("ImageClassification"),
      ImageProcessor.FILES,
      ImageClassification::describe,
      ImageClassification::load),

  /** Finds objects and their bounding boxes in an image. */
  OBJECT_DETECTION(
      "object-detection",
      files -> files.config().isFor("ObjectDetection"),
      ImageProcessor.FILES,
      ObjectDetection::describe,
      ObjectDetection::load),

  /** Embeds texts and images as vectors that can be compared with each other. */
  MULTIMODAL_FEATURE_EXTRACTION(
      "multimodal-feature-extraction",
      TextImageEmbedding::hasBothEncoders,
      TextImageEmbedding.FILES,
      TextImageEmbedding::describe,
      TextImageEmbedding::new),

  /** Embeds an image as a vector. */
  IMAGE_FEATURE_EXTRACTION(
      "image-feature-extraction",
      ImageEmbedding::isEncoder,
      ImageProcessor.FILES,
      ImageEmbedding::describe,
      ImageEmbedding::new),

  /** Transcribes a recording. */
  SPEECH_RECOGNITION(
      "automatic-speech-recognition",
      files -> files.config().isFor("CTC"),
      SpeechRecognition.FILES,
      SpeechRecognition::describe,
      (files, manifest, memory) -> new SpeechRecognition(files, manifest)),

  /** Extracts the answer to a question from each text. */
  QUESTION_ANSWERING(
      "question-answering",
      files -> files.config().isFor("QuestionAnswering"),
      TextTokenizer.FILES,
      QuestionAnswering::describe,
      (files, manifest, memory) -> QuestionAnswering.load(files, manifest)),

  /**
   * Embeds a text as a vector, for comparison by cosine similarity. Matches any architecture, so it
   * must be last.
   */
  FEATURE_EXTRACTION(
      "feature-extraction",
      files -> !files.config().architecture().isEmpty(),
      SentenceEmbedding.FILES,
      SentenceEmbedding::describe,
      (files, manifest, memory) -> new SentenceEmbedding(files, manifest));

  private final String id;
  private final Detector fits;
  private final List<String> files;
  private final Describer describer;
  private final Loader loader;

  /** Tells whether a repository's model is one for a task. */
  @FunctionalInterface
  private interface Detector {
    boolean test(TaskFiles files) throws IOException;
  }

  /** Implements {@link TaskType#describe} for one task. */
  @FunctionalInterface
  private interface Describer {
    TaskSpec describe(TaskFiles files, List<TensorSpec> inputs, List<TensorSpec> outputs)
        throws IOException;
  }

  /** Loads a task from a model's files. */
  @FunctionalInterface
  private interface Loader {
    ModelTask load(TaskFiles files, Manifest manifest, ImageMemory memory) throws IOException;
  }

  TaskType(String id, Detector fits, List<String> files, Describer describer, Loader loader) {
    this.id = id;
    this.fits = fits;
    this.files = files;
    this.describer = describer;
    this.loader = loader;
  }

  /** Unpacks the tasks' native libraries if necessary. Blocks. */
  public static void prepare() {
    LibUtils.checkStatus();
  }

  /** The name in manifests. */
  public String id() {
    return id;
  }

  /** Returns the paths of the files that the task reads if they exist. */
  public List<String> files() {
    return files;
  }

  /** Paths of the files that any task reads. */
  public static SortedSet<String> allFiles() {
    SortedSet<String> all = new TreeSet<>();
    for (TaskType type : values()) {
      all.addAll(type.files);
    }
    return all;
  }

  /** The task to try, by the model's architecture; empty if no {@code config.json} names that. */
  public static Optional<TaskType> of(TaskFiles files) throws IOException {
    for (TaskType type : values()) {
      if (type.fits.test(files)) {
        return Optional.of(type);
      }
    }
    return Optional.empty();
  }

  private static boolean hasOneScore(TaskFiles files) throws IOException {
    ModelConfig config = files.config();
    return config.isFor("SequenceClassification") && config.labels().size() == 1;
  }

  private static boolean hasOneScore(TaskFiles files, String problemType) throws IOException {
    return hasOneScore(files) && files.config().problemType().equals(problemType);
  }

  /**
   * Returns the inputs and outputs that clients see, given the model's raw ones. Throws {@link
   * IllegalArgumentException} if the model does not fit the task.
   */
  public TaskSpec describe(TaskFiles files, List<TensorSpec> inputs, List<TensorSpec> outputs)
      throws IOException {
    return describer.describe(files, inputs, outputs);
  }

  /** Returns the manifest's parameters for nodes that lack the model's files. */
  public Map<String, String> parameters(TaskFiles files, TaskSpec task, List<TensorSpec> inputs)
      throws IOException {
    Map<String, String> parameters = new TreeMap<>();
    if (this == TEXT_RANKING) {
      parameters.put(TaskOutputs.ACTIVATION, TextRanking.activationName(files));
    }
    if (this == FEATURE_EXTRACTION) {
      Map<String, String> prompts = new TreeMap<>(SentenceSettings.of(files).prompts().byName());
      prompts.values().removeIf(String::isEmpty);
      if (!prompts.isEmpty()) {
        parameters.put(Prompts.NAMES_PARAMETER, String.join(",", prompts.keySet()));
      }
    }
    if (mayCutTexts(task, inputs)) {
      parameters.put(TaskOutputs.TOKEN_LIMIT, Integer.toString(TokenLimit.of(files, inputs)));
    }
    return parameters;
  }

  /** Returns the notes and warnings that a push prints for a model that fits the task. */
  public List<String> notes(TaskFiles files) throws IOException {
    return switch (this) {
      case FEATURE_EXTRACTION -> SentenceEmbedding.notes(files);
      case TEXT_RANKING -> SentenceSettings.of(files).promptNotes();
      case SPEECH_RECOGNITION -> SpeechRecognition.notes(files);
      default -> List.of();
    };
  }

  /** Returns whether a model takes texts of a limited length, so that a longer one must be cut. */
  public static boolean mayCutTexts(Manifest manifest) {
    TaskSpec task = manifest.task();
    return task != null && mayCutTexts(task, manifest.inputs());
  }

  private static boolean mayCutTexts(TaskSpec task, List<TensorSpec> inputs) {
    return !task.name().equals(QUESTION_ANSWERING.id)
        && inputs.get(0).shape().size() == 2
        && task.inputs().stream()
            .map(TensorSpec::name)
            .anyMatch(List.of(TextTokenizer.TEXT, TextShapes.TEXT_OR_IMAGE)::contains);
  }

  /**
   * Returns the most tokens that a model reads of a text; 0 unless {@link #mayCutTexts}. Blocks.
   */
  public static int tokenLimit(Manifest manifest, Path directory) throws IOException {
    return mayCutTexts(manifest)
        ? TokenLimit.of(TaskFiles.of(manifest, directory), manifest.inputs())
        : 0;
  }

  /**
   * Loads a manifest's task. Blocks. Throws {@link IllegalArgumentException} if the task or a file
   * is invalid.
   *
   * @param directory the directory of the model's files
   * @param memory the process-wide budget for decoding images
   */
  public static ModelTask load(TaskSpec task, Manifest manifest, Path directory, ImageMemory memory)
      throws IOException {
    TaskFiles files = TaskFiles.of(manifest, directory);
    for (TaskType type : values()) {
      if (type.id.equals(task.name()) && (type != YOLO_DETECTION || type.fits.test(files))) {
        return type.loader.load(files, manifest, memory);
      }
    }
    throw new IllegalArgumentException(
        "unknown task '%s'; this release has %s"
            .formatted(task.name(), Arrays.stream(values()).map(TaskType::id).distinct().toList()));
  }
}
