// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.steps;

import io.rhizome.store.Datatype;
import io.rhizome.store.ProcessingStep;
import io.rhizome.store.TensorSpec;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * Converts a model's first output, FP32 [batch, classes], to its top classes. Immutable.
 *
 * <pre>
 * softmax, sigmoid    optional, first: converts scores to probabilities
 * topk(K,LABEL...)    required, last: the K highest, with labels for all classes or none
 * </pre>
 */
public final class Postprocess {
  private static final String LIST = "postprocess";
  private static final int MAX_K = 1_024;

  private final Scale scale;
  private final int k;
  private final List<String> labels;

  /** Converts scores to probabilities. */
  public enum Scale {
    /** Leaves scores unchanged. */
    NONE,
    /** Treats classes as mutually exclusive. */
    SOFTMAX,
    /** Treats classes as independent. */
    SIGMOID;

    /** The scaled scores of one row. */
    public double[] apply(float[] row) {
      return switch (this) {
        case NONE -> IntStream.range(0, row.length).mapToDouble(i -> row[i]).toArray();
        case SOFTMAX -> softmax(row);
        case SIGMOID ->
            IntStream.range(0, row.length).mapToDouble(i -> 1 / (1 + Math.exp(-row[i]))).toArray();
      };
    }
  }

  /**
   * Creates a top-k postprocessor.
   *
   * @param k the number of classes returned per row
   * @param labels names for all classes, or empty
   */
  public Postprocess(Scale scale, int k, List<String> labels) {
    this.scale = scale;
    this.k = k;
    this.labels = List.copyOf(labels);
  }

  /**
   * Reads declared steps; {@link IllegalArgumentException} names the step and the field that is
   * wrong.
   */
  public static Postprocess compile(List<ProcessingStep> steps, TensorSpec output) {
    if (output.datatype() != Datatype.FP32
        || output.shape().size() != 2
        || output.shape().get(1) < 1) {
      throw new IllegalArgumentException(
          "postprocess needs a first output of FP32[batch,classes], got " + output);
    }
    Scale scale = steps.isEmpty() ? Scale.NONE : scale(steps.get(0).op());
    if (scale != Scale.NONE) {
      new StepArguments(LIST, 0, steps.get(0), steps.get(0).op()).requireCount(0);
    }
    int last = scale == Scale.NONE ? 0 : 1;
    if (steps.size() != last + 1 || !steps.get(last).op().equals("topk")) {
      throw new IllegalArgumentException(
          "postprocess: expected topk(K,LABEL...), or softmax or sigmoid and then that, got "
              + shown(steps));
    }
    ProcessingStep topk = steps.get(last);
    StepArguments arguments = new StepArguments(LIST, last, topk, "topk(K,LABEL...)");
    long classes = output.shape().get(1);
    int k = arguments.integer(0, "k", 1, (int) Math.min(classes, MAX_K));
    List<String> labels = topk.arguments().subList(1, topk.arguments().size());
    if (!labels.isEmpty() && labels.size() != classes) {
      throw arguments.invalidField(
          "labels", classes + " of them, as classes, or none", String.valueOf(labels.size()));
    }
    return new Postprocess(scale, k, labels);
  }

  private static Scale scale(String op) {
    return switch (op) {
      case "softmax" -> Scale.SOFTMAX;
      case "sigmoid" -> Scale.SIGMOID;
      default -> Scale.NONE;
    };
  }

  private static List<String> shown(List<ProcessingStep> steps) {
    return steps.stream().map(ProcessingStep::op).toList();
  }

  /** Returns the number of classes returned per row. */
  public int k() {
    return k;
  }

  /**
   * Returns a row's {@link #k} highest scores in descending order, ties by lower index. Each has
   * the form {@code score:index[:label]} of Triton's classification extension. Returns an empty
   * list if any score is NaN.
   */
  public List<String> classify(float[] row) {
    double[] scores = scale.apply(row);
    if (Arrays.stream(scores).anyMatch(Double::isNaN)) {
      return List.of();
    }
    return IntStream.range(0, row.length)
        .boxed()
        .sorted(Comparator.comparingDouble((Integer i) -> -scores[i]).thenComparing(i -> i))
        .limit(k)
        .map(i -> String.format(Locale.ROOT, "%.6f:%d", scores[i], i) + label(i))
        .toList();
  }

  private String label(int index) {
    return labels.isEmpty() ? "" : ":" + labels.get(index);
  }

  private static double[] softmax(float[] row) {
    double highest = Double.NEGATIVE_INFINITY;
    for (float logit : row) {
      highest = Math.max(highest, logit);
    }
    double[] scores = new double[row.length];
    double sum = 0;
    for (int i = 0; i < row.length; i++) {
      // Infinity minus infinity would be NaN.
      scores[i] = row[i] == Double.POSITIVE_INFINITY ? 1 : Math.exp(row[i] - highest);
      sum += scores[i];
    }
    for (int i = 0; i < row.length; i++) {
      scores[i] /= sum;
    }
    return scores;
  }
}
