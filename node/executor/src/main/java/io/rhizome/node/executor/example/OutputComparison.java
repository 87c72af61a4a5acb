// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.example;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.TensorNumbers;
import io.rhizome.node.executor.tasks.TaskOutputs;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * Compares an output with the right one. Scores may differ by the tolerance. Other floating-point
 * numbers may differ by that too, by less if all of them are below 1, and by more if rounding
 * explains it. Whole numbers and texts must be equal.
 */
final class OutputComparison {
  /** What the order of additions explains, as a share of an output's largest value. */
  private static final double ROUNDING = 1e-4;

  /** The same for 16-bit numbers and GPUs. A broken device or driver is off by far more. */
  private static final double COARSE_ROUNDING = 0.05;

  /** A node rounds a box to whole pixels. */
  private static final double BOX_PIXELS = 2;

  /** A node reports no object below this score, so one near it may come and go. */
  private static final double MIN_OBJECT_SCORE = 0.3;

  private static final int MAX_SHOWN_CHARS = 300;
  private static final ObjectMapper JSON = new ObjectMapper();

  private final double tolerance;
  private final boolean onGpu;

  OutputComparison(double tolerance, boolean onGpu) {
    this.tolerance = onGpu ? Math.max(tolerance, COARSE_ROUNDING) : tolerance;
    this.onGpu = onGpu;
  }

  /** Returns the difference as the rest of a sentence about the output, or empty. */
  Optional<String> differenceOf(Tensor actual, Tensor expected) {
    if (actual.datatype() != expected.datatype() || !actual.shape().equals(expected.shape())) {
      return Optional.of(
          "is %s%s, and should be %s%s"
              .formatted(actual.datatype(), actual.shape(), expected.datatype(), expected.shape()));
    }
    if (expected.datatype() != Datatype.BYTES) {
      return differenceOfNumbers(TensorNumbers.of(actual), expected);
    }
    List<String> given = texts(actual);
    List<String> right = texts(expected);
    IntPredicate agrees =
        switch (expected.name()) {
          case Manifest.CLASSIFICATION -> index -> classAgrees(given, right, index, expected);
          case TaskOutputs.ENTITIES, TaskOutputs.DETECTIONS ->
              index -> findingsAgree(given.get(index), right.get(index));
          default -> index -> false;
        };
    return describe(
        right.size(),
        index -> given.get(index).equals(right.get(index)) || agrees.test(index),
        index -> quote(given.get(index)),
        index -> quote(right.get(index)));
  }

  private Optional<String> differenceOfNumbers(TensorNumbers given, Tensor expected) {
    TensorNumbers right = TensorNumbers.of(expected);
    double largest =
        IntStream.range(0, right.count())
            .mapToDouble(index -> Math.abs(right.get(index).doubleValue()))
            .filter(Double::isFinite)
            .max()
            .orElse(0);
    boolean coarse = onGpu || expected.datatype().elementBytes() == Short.BYTES;
    double allowed =
        Math.max(tolerance * Math.min(1, largest), largest * (coarse ? COARSE_ROUNDING : ROUNDING));
    return describe(
        right.count(),
        index ->
            given.get(index).equals(right.get(index))
                || (right.areFloats()
                    && Math.abs(given.get(index).doubleValue() - right.get(index).doubleValue())
                        <= allowed),
        given::get,
        right::get);
  }

  private static Optional<String> describe(
      int count, IntPredicate agrees, IntFunction<Object> given, IntFunction<Object> right) {
    IntSummaryStatistics wrong =
        IntStream.range(0, count).filter(agrees.negate()).summaryStatistics();
    int first = wrong.getMin();
    return wrong.getCount() == 0
        ? Optional.empty()
        : Optional.of(
            "differs in %d of %d elements: element %d is %s, and should be %s"
                .formatted(wrong.getCount(), count, first, given.apply(first), right.apply(first)));
  }

  /** A class as {@code score:index:label}. A text of another form has the score NaN. */
  private record ScoredClass(double score, String name) {
    static ScoredClass parse(String text) {
      int colon = text.indexOf(':');
      try {
        return new ScoredClass(
            Double.parseDouble(text.substring(0, Math.max(0, colon))), text.substring(colon + 1));
      } catch (NumberFormatException e) {
        return new ScoredClass(Double.NaN, text);
      }
    }
  }

  /** Classes with nearly equal scores may change places, also with one that is not listed. */
  private boolean classAgrees(List<String> given, List<String> right, int index, Tensor expected) {
    int width = expected.shape().size() == 2 ? Math.toIntExact(expected.shape().get(1)) : 1;
    int start = index - index % width;
    List<ScoredClass> row =
        given.subList(start, start + width).stream().map(ScoredClass::parse).toList();
    ScoredClass wanted = ScoredClass.parse(right.get(index));
    Optional<ScoredClass> same =
        row.stream().filter(one -> one.name().equals(wanted.name())).findFirst();
    return isNear(row.get(index - start).score(), wanted.score())
        && (same.isPresent() || width > 1)
        && isNear(same.orElse(row.get(width - 1)).score(), wanted.score());
  }

  /** Compares JSON lists of entities or objects, in any order. */
  private boolean findingsAgree(String given, String right) {
    List<JsonNode> unmatched = new ArrayList<>();
    try {
      JsonNode wantedList = JSON.readTree(right);
      if (!wantedList.isArray()) {
        return false;
      }
      JSON.readTree(given).forEach(unmatched::add);
      for (JsonNode wanted : wantedList) {
        Optional<JsonNode> match = unmatched.stream().filter(one -> fits(one, wanted)).findFirst();
        if (match.isEmpty() && !isMarginal(wanted)) {
          return false;
        }
        match.ifPresent(unmatched::remove);
      }
    } catch (JsonProcessingException e) {
      return false;
    }
    return unmatched.stream().allMatch(this::isMarginal);
  }

  private boolean fits(JsonNode given, JsonNode wanted) {
    double pixels = onGpu ? 4 * BOX_PIXELS : BOX_PIXELS;
    return wanted.properties().stream()
        .allMatch(field -> {
          JsonNode own = given.path(field.getKey());
          return switch (field.getKey()) {
            case "score" -> isNear(own.asDouble(Double.NaN), field.getValue().asDouble());
            case "box" -> boxDistance(own, field.getValue()) <= pixels;
            default -> own.equals(field.getValue());
          };
        });
  }

  private static double boxDistance(JsonNode given, JsonNode wanted) {
    return wanted.properties().stream()
        .mapToDouble(
            edge -> Math.abs(given.path(edge.getKey()).asDouble() - edge.getValue().asDouble()))
        .max()
        .orElse(0);
  }

  private boolean isMarginal(JsonNode finding) {
    return finding.has("box") && isNear(finding.path("score").asDouble(), MIN_OBJECT_SCORE);
  }

  private boolean isNear(double score, double right) {
    return Math.abs(score - right) <= Math.max(tolerance, Math.abs(right) * ROUNDING);
  }

  /** Bytes that are no UTF-8 stay distinct. */
  private static List<String> texts(Tensor tensor) {
    try {
      return ByteStrings.texts(tensor);
    } catch (InferenceException notText) {
      return ByteStrings.elements(tensor).stream()
          .map(element -> StandardCharsets.ISO_8859_1.decode(element).toString())
          .toList();
    }
  }

  private static String quote(String text) {
    return text.length() <= MAX_SHOWN_CHARS
        ? "'" + text + "'"
        : "'" + text.substring(0, MAX_SHOWN_CHARS) + "...'";
  }
}
