// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.steps.ImageMemory;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;

/** Classifies images, with labels such as "goldfish". */
final class ImageClassification implements ModelTask {
  private static final String LOGITS = "logits";

  private final ImageSteps images;
  private final Classifier classifier;
  private final int output;

  private ImageClassification(ImageSteps images, Classifier classifier, int output) {
    this.images = images;
    this.classifier = classifier;
    this.output = output;
  }

  static TaskSpec describe(TaskFiles files, List<TensorSpec> inputs, List<TensorSpec> outputs)
      throws IOException {
    TensorSpec image = ImageSteps.describe(files, inputs);
    TensorSpec scores = outputs.get(FloatTensors.find(outputs, LOGITS, 2));
    return new TaskSpec(
        TaskType.IMAGE_CLASSIFICATION.id(),
        List.of(image),
        List.of(Classifier.describe(files.config(), scores, image.shape().get(0))));
  }

  static ImageClassification load(TaskFiles files, Manifest manifest, ImageMemory memory)
      throws IOException {
    return new ImageClassification(
        ImageSteps.load(files, manifest, memory),
        Classifier.load(files.config(), manifest),
        FloatTensors.find(manifest.outputs(), LOGITS, 2));
  }

  @Override
  public List<Tensor> run(List<Tensor> inputs, ModelCalls model) throws InferenceException {
    classifier.requireAnswerFits(inputs.get(0));
    return List.of(classifier.classify(images.run(inputs, model).get(output)));
  }

  @Override
  public OptionalLong costClass(long rowBytes) {
    return images.costClass(rowBytes);
  }

  @Override
  public RowCost rowCost(List<Tensor> tensors) {
    return images.rowCost(tensors);
  }

  @Override
  public List<Tensor> example() {
    return images.example();
  }
}
