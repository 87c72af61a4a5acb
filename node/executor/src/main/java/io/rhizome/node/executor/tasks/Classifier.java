// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.steps.Postprocess;
import io.rhizome.node.executor.steps.Postprocess.Scale;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.List;

/** Converts a tensor of scores to a tensor of top classes. Immutable. */
public final class Classifier {
  private static final int MAX_CLASSES = 5;

  private final Postprocess steps;

  /** Creates a classifier with the given postprocessing. */
  public Classifier(Postprocess steps) {
    this.steps = steps;
  }

  /** Creates a top-5 classifier with the repository's labels. */
  static Classifier load(ModelConfig config) {
    List<String> labels = config.labels();
    boolean multiLabel =
        config.json().path("problem_type").asText().equals("multi_label_classification");
    return new Classifier(
        new Postprocess(
            multiLabel ? Scale.SIGMOID : Scale.SOFTMAX,
            Math.min(MAX_CLASSES, labels.size()),
            labels));
  }

  /**
   * Describes the output of the classifier from {@link #load}. Throws {@link
   * IllegalArgumentException} if the number of labels does not match the model.
   */
  static TensorSpec describe(ModelConfig config, TensorSpec scores, long batch) {
    long classes = Math.min(MAX_CLASSES, config.labels(scores).size());
    return new TensorSpec(Manifest.CLASSIFICATION, Datatype.BYTES, List.of(batch, classes));
  }

  /**
   * The output {@value Manifest#CLASSIFICATION} for scores, FP32 [batch, classes]; {@code
   * MODEL_FAILED} if one is NaN.
   */
  public Tensor classify(Tensor scores) throws InferenceException {
    int rows = Math.toIntExact(scores.shape().get(0));
    int classes = Math.toIntExact(scores.shape().get(1));
    FloatBuffer elements = FloatTensors.elements(scores);
    List<String> likeliest = new ArrayList<>();
    for (int row = 0; row < rows; row++) {
      List<String> names = steps.classify(FloatTensors.row(elements, row, classes));
      if (names.isEmpty()) {
        throw new InferenceException(
            Code.MODEL_FAILED,
            "output '%s' has NaN for item %d, so no class is the likeliest; look at the values of the input, or ask for that output only"
                .formatted(scores.name(), row));
      }
      likeliest.addAll(names);
    }
    List<Long> shape = List.of((long) rows, (long) steps.k());
    return ByteStrings.ofTexts(Manifest.CLASSIFICATION, shape, likeliest);
  }
}
