// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.convert;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.TensorNumbers;
import io.rhizome.node.executor.tasks.TaskOutputs;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Counts the samples for which a model with 8 bits means the same as its original. All its numbers
 * differ a little, so this compares what a client would act on.
 */
final class Agreement {
  static final int MIN_PERCENT = 90;

  private static final double MIN_COSINE = 0.98;

  /** The error of other numbers, as a share of their standard deviation. It fits that cosine. */
  private static final double MAX_ERROR = 0.2;

  /** An entity or object with a lower score may come and go. */
  private static final double SURE_SCORE = 0.5;

  private static final double MIN_BOX_OVERLAP = 0.7;

  private final Map<String, Spread> spreads = new TreeMap<>();
  private final Map<String, String> rules = new TreeMap<>();

  /** For each sample that agrees in all else, the errors of its numeric outputs. */
  private final List<Map<Spread, double[]>> errors = new ArrayList<>();

  private boolean hasEvidence;

  /** Adds the two answers for one sample. Classes or texts stand for the scores beside them. */
  void add(List<Tensor> original, List<Tensor> reduced) throws IOException, InferenceException {
    boolean hasTexts = original.stream().anyMatch(output -> output.datatype() == Datatype.BYTES);
    Map<Spread, double[]> own = new HashMap<>();
    boolean agrees = true;
    for (int i = 0; i < original.size(); i++) {
      Tensor right = original.get(i);
      Tensor given = reduced.get(i);
      if (!right.shape().equals(given.shape())) {
        agrees = false;
        hasEvidence = true;
      } else if (right.datatype() == Datatype.BYTES) {
        agrees &= textsAgree(right, given);
      } else if (!hasTexts) {
        agrees &= numbersAgree(right, given, own);
      }
    }
    if (agrees) {
      errors.add(own);
    }
  }

  /** Returns the number of samples that agree. */
  long count() {
    return errors.stream()
        .filter(sample ->
            sample.entrySet().stream()
                .allMatch(error -> error.getKey().relativeError(error.getValue()) <= MAX_ERROR))
        .count();
  }

  /** Returns false if all answers were empty, as a detector's are for images without objects. */
  boolean hasEvidence() {
    return hasEvidence;
  }

  /** Says what agreement means for this model's outputs. */
  String describeRules() {
    return String.join(" and ", rules.values().stream().distinct().toList());
  }

  private boolean numbersAgree(Tensor original, Tensor reduced, Map<Spread, double[]> own) {
    String name = original.name();
    hasEvidence |= original.data().hasRemaining();
    if (!TensorNumbers.of(original).areFloats()) {
      rules.put(name, "the same whole numbers");
      return original.data().equals(reduced.data());
    }
    double[] right = values(original);
    double[] given = values(reduced);
    if (name.equals(TaskOutputs.EMBEDDING)) {
      rules.put(name, "a cosine of at least " + MIN_COSINE);
      return dot(right, given) / Math.sqrt(dot(right, right) * dot(given, given)) >= MIN_COSINE;
    }
    rules.put(name, "an error of at most " + MAX_ERROR + " standard deviations");
    Spread spread = spreads.computeIfAbsent(name, _ -> new Spread());
    own.put(spread, spread.add(original.shape(), right, given));
    return true;
  }

  private boolean textsAgree(Tensor original, Tensor reduced)
      throws IOException, InferenceException {
    String name = original.name();
    List<String> right = ByteStrings.texts(original);
    List<String> given = ByteStrings.texts(reduced);
    boolean hasClasses = name.equals(Manifest.CLASSIFICATION);
    rules.put(name, "the same " + (hasClasses ? "best class" : name));
    int width =
        hasClasses && original.shape().size() == 2 ? Math.toIntExact(original.shape().get(1)) : 1;
    boolean agrees = true;
    for (int i = 0; i < right.size(); i += width) {
      if (name.equals(TaskOutputs.ENTITIES) || name.equals(TaskOutputs.DETECTIONS)) {
        JsonNode wanted = Json.MAPPER.readTree(right.get(i));
        JsonNode found = Json.MAPPER.readTree(given.get(i));
        hasEvidence |= wanted.valueStream().anyMatch(Agreement::isSure);
        agrees &= containsSure(found, wanted) && containsSure(wanted, found);
      } else {
        hasEvidence |= !right.get(i).isEmpty();
        agrees &=
            hasClasses
                ? withoutScore(right.get(i)).equals(withoutScore(given.get(i)))
                : right.get(i).equals(given.get(i));
      }
    }
    return agrees;
  }

  private static String withoutScore(String scoredClass) {
    return scoredClass.substring(scoredClass.indexOf(':') + 1);
  }

  private static boolean isSure(JsonNode finding) {
    return finding.path("score").asDouble() >= SURE_SCORE;
  }

  private static boolean containsSure(JsonNode list, JsonNode findings) {
    return findings
        .valueStream()
        .filter(Agreement::isSure)
        .allMatch(one -> list.valueStream().anyMatch(other -> isSame(one, other)));
  }

  private static boolean isSame(JsonNode one, JsonNode other) {
    JsonNode box = one.path("box");
    JsonNode otherBox = other.path("box");
    double shared = sharedArea(box, otherBox);
    return Stream.of("label", "start", "end")
            .allMatch(field -> one.path(field).equals(other.path(field)))
        && shared
            >= MIN_BOX_OVERLAP * (sharedArea(box, box) + sharedArea(otherBox, otherBox) - shared);
  }

  private static double sharedArea(JsonNode one, JsonNode other) {
    double area = 1;
    for (String axis : List.of("x", "y")) {
      double from =
          Math.max(one.path(axis + "min").asDouble(), other.path(axis + "min").asDouble());
      double to = Math.min(one.path(axis + "max").asDouble(), other.path(axis + "max").asDouble());
      area *= Math.max(0, to - from);
    }
    return area;
  }

  private static double[] values(Tensor tensor) {
    TensorNumbers numbers = TensorNumbers.of(tensor);
    return IntStream.range(0, numbers.count())
        .mapToDouble(i -> numbers.get(i).doubleValue())
        .toArray();
  }

  private static double dot(double[] one, double[] other) {
    return IntStream.range(0, one.length).mapToDouble(i -> one[i] * other[i]).sum();
  }
}
