// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.RequestLimits;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.steps.Postprocess;
import io.rhizome.node.executor.steps.Postprocess.Scale;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntUnaryOperator;

/** Converts a tensor of scores to a tensor of top classes. Immutable. */
public final class Classifier {
  private static final int MAX_CLASSES = 5;

  private final Postprocess steps;

  /** Creates a classifier with the given postprocessing. */
  public Classifier(Postprocess steps) {
    this.steps = steps;
  }

  /** Creates the classifier of a task, with the repository's labels. */
  static Classifier load(ModelConfig config, Manifest manifest) {
    List<String> labels = config.labels();
    Scale scale =
        switch (config.problemType()) {
          case ModelConfig.REGRESSION -> Scale.NONE;
          case ModelConfig.MULTI_LABEL -> Scale.SIGMOID;
          default -> labels.size() == 1 ? Scale.SIGMOID : Scale.SOFTMAX;
        };
    // A stored model keeps the number of classes that it was pushed with.
    long declared = manifest.clientOutputs().get(0).shape().get(1);
    int classes = (int) Math.min(declared < 1 ? MAX_CLASSES : declared, labels.size());
    return new Classifier(new Postprocess(scale, classes, labels));
  }

  /**
   * Describes the output of the classifier from {@link #load}: the five likeliest classes if they
   * exclude each other, else all. Throws {@link IllegalArgumentException} if the number of labels
   * does not match the model.
   */
  static TensorSpec describe(ModelConfig config, TensorSpec scores, long batch) {
    long labels = config.labels(scores).size();
    boolean exclusive = config.problemType().equals(ModelConfig.SINGLE_LABEL);
    long classes = exclusive ? Math.min(MAX_CLASSES, labels) : labels;
    return new TensorSpec(Manifest.CLASSIFICATION, Datatype.BYTES, List.of(batch, classes));
  }

  /** Fails with {@code INVALID_ARGUMENT} if the answer for a task's input would be too large. */
  void requireAnswerFits(Tensor input) throws InferenceException {
    long rows = input.shape().get(0);
    if (rows * steps.k() > RequestLimits.MAX_CLASSES) {
      throw new InferenceException(
          Code.INVALID_ARGUMENT,
          "input '%s' has %d elements, at most %d are allowed for a model with %d labels: send fewer at once"
              .formatted(input.name(), rows, RequestLimits.MAX_CLASSES / steps.k(), steps.k()));
    }
  }

  /**
   * The output {@value Manifest#CLASSIFICATION} for scores, FP32 [batch, classes]; {@code
   * MODEL_FAILED} if one is NaN.
   */
  public Tensor classify(Tensor scores) throws InferenceException {
    return classify(scores, row -> row);
  }

  /** Does the same for a part of a request. {@code rowInRequest} maps the rows of the scores. */
  Tensor classify(Tensor scores, IntUnaryOperator rowInRequest) throws InferenceException {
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
                .formatted(scores.name(), rowInRequest.applyAsInt(row)));
      }
      likeliest.addAll(names);
    }
    List<Long> shape = List.of((long) rows, (long) steps.k());
    return ByteStrings.ofTexts(Manifest.CLASSIFICATION, shape, likeliest);
  }
}
