// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;

/** Classifies texts, with labels such as "positive". */
final class TextClassification implements ModelTask {
  private static final String LOGITS = "logits";

  private final TextTokenizer tokenizer;
  private final Classifier classifier;
  private final int output;

  private TextClassification(TextTokenizer tokenizer, Classifier classifier, int output) {
    this.tokenizer = tokenizer;
    this.classifier = classifier;
    this.output = output;
  }

  static TaskSpec describe(TaskFiles files, List<TensorSpec> inputs, List<TensorSpec> outputs)
      throws IOException {
    TensorSpec text = TextTokenizer.text(files, inputs);
    TensorSpec scores = outputs.get(FloatTensors.find(outputs, LOGITS, 2));
    return new TaskSpec(
        TaskType.TEXT_CLASSIFICATION.id(),
        List.of(text),
        List.of(Classifier.describe(files.config(), scores, text.shape().get(0))));
  }

  static TextClassification load(TaskFiles files, Manifest manifest) throws IOException {
    return new TextClassification(
        TextTokenizer.load(files, manifest.inputs()),
        Classifier.load(files.config(), manifest),
        FloatTensors.find(manifest.outputs(), LOGITS, 2));
  }

  @Override
  public List<Tensor> run(List<Tensor> inputs, ModelCalls model) throws InferenceException {
    classifier.requireAnswerFits(inputs.get(0));
    return tokenizer.runRows(
        inputs,
        model,
        (rows, outputs) ->
            classifier.classify(outputs.get(output), row -> rows.get(row).element()));
  }

  @Override
  public OptionalLong costClass(long rowBytes) {
    return TextTokenizer.costClass(rowBytes);
  }

  @Override
  public RowCost rowCost(List<Tensor> tensors) {
    return tokenizer.rowCost(tensors);
  }

  @Override
  public List<Tensor> example() {
    return List.of(TextTokenizer.example(TextTokenizer.TEXT));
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
