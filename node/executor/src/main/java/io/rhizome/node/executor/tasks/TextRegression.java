// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;

/** Gives each text one number, such as the stars of a review. */
final class TextRegression implements ModelTask {
  private static final String LOGITS = "logits";

  private final TextTokenizer tokenizer;
  private final int output;

  TextRegression(TaskFiles files, Manifest manifest) throws IOException {
    this.output = FloatTensors.find(manifest.outputs(), LOGITS, 2);
    this.tokenizer = TextTokenizer.load(files, manifest.inputs());
  }

  static TaskSpec describe(TaskFiles files, List<TensorSpec> inputs, List<TensorSpec> outputs)
      throws IOException {
    TensorSpec text = TextTokenizer.text(files, inputs);
    var _ = files.config().labels(outputs.get(FloatTensors.find(outputs, LOGITS, 2)));
    return new TaskSpec(
        TaskType.TEXT_REGRESSION.id(),
        List.of(text),
        List.of(new TensorSpec(TaskOutputs.SCORE, Datatype.FP32, text.shape())));
  }

  @Override
  public List<Tensor> run(List<Tensor> inputs, ModelCalls model) throws InferenceException {
    return tokenizer.runRows(
        inputs, model, (rows, outputs) -> FloatTensors.scores(outputs.get(output), logit -> logit));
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
