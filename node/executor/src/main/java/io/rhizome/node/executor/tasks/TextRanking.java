// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.TaskOptions;
import io.rhizome.node.executor.Tensor;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.util.List;
import java.util.function.DoubleUnaryOperator;

/** Scores texts against a query. A higher score means more relevant. */
final class TextRanking implements ModelTask {
  private static final String LOGITS = "logits";
  private static final String QUERY = "query";

  private static final String ACTIVATION = "activation_fn";
  private static final String OLD_ACTIVATION = "sbert_ce_default_activation_function";
  private static final String CROSS_ENCODER = "CrossEncoder";

  private final TextTokenizer tokenizer;
  private final String prompt;
  private final DoubleUnaryOperator activation;
  private final int output;

  TextRanking(TaskFiles files, Manifest manifest) throws IOException {
    this.prompt = SentenceSettings.of(files).prompt();
    this.activation = activation(files);
    this.output = FloatTensors.find(manifest.outputs(), LOGITS, 2);
    this.tokenizer = TextTokenizer.load(files, manifest.inputs());
  }

  /** Returns whether sentence-transformers saved the model as one that scores pairs. */
  static boolean isCrossEncoder(TaskFiles files) throws IOException {
    ModelSettings config = files.config().settings();
    return config.has("sentence_transformers")
        || config.has(OLD_ACTIVATION)
        || SentenceSettings.of(files).model().text("model_type", "").equals(CROSS_ENCODER);
  }

  static TaskSpec describe(TaskFiles files, List<TensorSpec> inputs, List<TensorSpec> outputs)
      throws IOException {
    TensorSpec text = TextTokenizer.text(files, inputs);
    var unusedLabels = files.config().labels(outputs.get(FloatTensors.find(outputs, LOGITS, 2)));
    SentenceSettings sentence = SentenceSettings.of(files);
    sentence.require(CROSS_ENCODER, "sequence-classification", LOGITS);
    sentence.requireModules("Transformer");
    var unusedPrompt = sentence.prompt();
    var unusedActivation = activation(files);
    return new TaskSpec(
        TaskType.TEXT_RANKING.id(),
        List.of(new TensorSpec(QUERY, Datatype.BYTES, List.of(1L)), text),
        List.of(new TensorSpec(TaskOutputs.SCORE, Datatype.FP32, text.shape())));
  }

  /** Reads the function that makes a score of a logit. It has had three places. */
  static String activationName(TaskFiles files) throws IOException {
    ModelSettings config = files.config().settings();
    ModelSettings settings =
        SentenceSettings.of(files)
            .model()
            .or(config.in("sentence_transformers"), ACTIVATION)
            .or(config, ACTIVATION);
    String key = settings.equals(config) ? OLD_ACTIVATION : ACTIVATION;
    String name = settings.text(key, "Sigmoid").replaceFirst("^torch\\..*\\.", "");
    if (!List.of("Sigmoid", "Identity", "Tanh").contains(name)) {
      settings.refuse(key, "supported are PyTorch's Sigmoid, Identity and Tanh");
    }
    return name;
  }

  private static DoubleUnaryOperator activation(TaskFiles files) throws IOException {
    return switch (activationName(files)) {
      case "Identity" -> logit -> logit;
      case "Tanh" -> Math::tanh;
      default -> logit -> 1 / (1 + Math.exp(-logit));
    };
  }

  @Override
  public List<Tensor> run(List<Tensor> inputs, ModelCalls model) throws InferenceException {
    return run(inputs, new TaskOptions(List.of(), 0), model);
  }

  @Override
  public List<Tensor> run(List<Tensor> inputs, TaskOptions options, ModelCalls model)
      throws InferenceException {
    return tokenizer.runPairs(
        prompt,
        inputs.get(0),
        inputs.get(1),
        options.textTokens() == 0 ? Integer.MAX_VALUE : options.textTokens(),
        model,
        (rows, outputs) -> FloatTensors.scores(outputs.get(output), activation));
  }

  @Override
  public RowCost rowCost(List<Tensor> tensors) {
    return tokenizer.rowCost(tensors);
  }

  @Override
  public List<Tensor> example() {
    return List.of(TextTokenizer.example(QUERY), TextTokenizer.example(TextTokenizer.TEXT));
  }

  @Override
  public List<PaddingSample> paddingSamples() {
    return tokenizer.paddingSamples();
  }

  @Override
  public void close() {
    tokenizer.close();
  }
}
