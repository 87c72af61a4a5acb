// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.FloatBuffer;
import java.util.List;

/** Scores texts against a query. A higher score means more relevant. */
final class TextRanking implements ModelTask {
  private static final String LOGITS = "logits";
  private static final String QUERY = "query";

  private final TextTokenizer tokenizer;
  private final boolean rawLogits;
  private final int output;

  private TextRanking(TextTokenizer tokenizer, boolean rawLogits, int output) {
    this.tokenizer = tokenizer;
    this.rawLogits = rawLogits;
    this.output = output;
  }

  static TaskSpec describe(TaskFiles files, List<TensorSpec> inputs, List<TensorSpec> outputs)
      throws IOException {
    TensorSpec text = TextTokenizer.text(files, inputs);
    FloatTensors.find(outputs, LOGITS, 2);
    return new TaskSpec(
        TaskType.TEXT_RANKING.id(),
        List.of(new TensorSpec(QUERY, Datatype.BYTES, List.of(1L)), text),
        List.of(new TensorSpec(TaskOutputs.SCORE, Datatype.FP32, text.shape())));
  }

  static TextRanking load(TaskFiles files, Manifest manifest) throws IOException {
    JsonNode config = files.config().json();
    String activation =
        config.path("sbert_ce_default_activation_function").asText()
            + config.path("sentence_transformers").path("activation_fn").asText();
    return new TextRanking(
        TextTokenizer.load(files, manifest.inputs()),
        activation.endsWith("Identity"),
        FloatTensors.find(manifest.outputs(), LOGITS, 2));
  }

  @Override
  public List<Tensor> run(List<Tensor> inputs, ModelCalls model) throws InferenceException {
    Tensor logits =
        tokenizer.runPairs(
            inputs.get(0), inputs.get(1), model, (rows, outputs) -> outputs.get(output));
    return List.of(scores(FloatTensors.elements(logits)));
  }

  /** Applies a sigmoid, unless the repository asks for raw logits. */
  private Tensor scores(FloatBuffer logits) {
    float[] scores = new float[logits.remaining()];
    for (int i = 0; i < scores.length; i++) {
      float logit = logits.get(i);
      scores[i] = rawLogits ? logit : (float) (1 / (1 + Math.exp(-logit)));
    }
    return FloatTensors.ofScores(TaskOutputs.SCORE, scores);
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
  public void close() {
    tokenizer.close();
  }
}
