// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.store.Manifest;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Measures how much the responses of two versions differ, by the rules under "Comparing answers" in
 * {@code node/models/README.md}.
 *
 * @param by the comparison of floating-point outputs; all others must be equal
 * @param percent the share of requests to compare
 * @param minCosine the similarity from which two vectors count as the same
 */
record ResponseComparison(By by, int percent, double minCosine) {
  private static final JsonMapper JSON = new JsonMapper();
  private static final Pattern VECTOR_NAMES =
      Pattern.compile("(?i)embed|hidden|feature|pool|vector|box");
  private static final Pattern CLASS_NAMES = Pattern.compile("(?i)logit|prob|score|class|label");

  /**
   * Embeddings are longer than this, so a shorter row of unknown meaning has the scores of classes.
   */
  private static final int MAX_GUESSED_CLASSES = 63;

  /** Two single numbers are the same within this share of the old one, or within {@link #NOISE}. */
  private static final double TOLERANCE = 0.1;

  private static final double NOISE = 0.01;

  enum By {
    AUTO,
    LABEL,
    COSINE
  }

  /**
   * Returns the share of rows that differ, 0 to 1, in the output that differs most. An output that
   * the new version lacks differs wholly, and one that it adds is ignored.
   */
  double difference(ModelInferResponse oldAnswer, ModelInferResponse newAnswer) {
    Map<String, ResponseOutput> olds = ResponseOutput.of(oldAnswer);
    Map<String, ResponseOutput> news = ResponseOutput.of(newAnswer);
    boolean labelled = olds.values().stream().anyMatch(output -> !output.isFloat());
    if (by != By.COSINE && olds.containsKey(Manifest.CLASSIFICATION)) {
      olds.keySet().retainAll(Set.of(Manifest.CLASSIFICATION));
    }
    double most = 0;
    for (ResponseOutput old : olds.values()) {
      ResponseOutput next = news.get(old.tensor().name());
      if (next == null || next.isText() != old.isText()) {
        return 1;
      }
      // A single number beside a label is its confidence, which every training changes.
      if (!(labelled && old.isFloat() && rowWidth(old) == 1)) {
        most = Math.max(most, old.isText() ? ofTexts(old, next) : ofNumbers(old, next));
      }
    }
    return most;
  }

  private static double ofTexts(ResponseOutput old, ResponseOutput next) {
    List<String> olds = labels(old);
    List<String> news = labels(next);
    return olds.size() == news.size()
        ? shareOfDifferent(olds.size(), row -> olds.get(row).equals(news.get(row)))
        : 1;
  }

  private static List<String> labels(ResponseOutput output) {
    List<String> texts = output.texts();
    if (!output.tensor().name().equals(Manifest.CLASSIFICATION)) {
      return texts.stream().map(ResponseComparison::withoutNumbers).toList();
    }
    // A row has "score:index" or "score:index:label" for each class, the likeliest first.
    return IntStream.range(0, texts.size() / output.width())
        .mapToObj(row -> texts.get(row * output.width()).split(":", 3))
        .map(parts -> parts[parts.length - 1])
        .toList();
  }

  /** Reduces a JSON list of detections or entities to their texts, in any order. */
  private static String withoutNumbers(String text) {
    if (!text.startsWith("[{")) {
      return text;
    }
    try {
      return JSON.readTree(text)
          .valueStream()
          .map(item -> item.valueStream().filter(JsonNode::isTextual).toList().toString())
          .sorted()
          .collect(Collectors.joining());
    } catch (JsonProcessingException plainText) {
      return text;
    }
  }

  private double ofNumbers(ResponseOutput old, ResponseOutput next) {
    if (!old.tensor().shape().equals(next.tensor().shape()) || old.count() != next.count()) {
      return 1;
    }
    int width = old.isFloat() ? rowWidth(old) : 1;
    return shareOfDifferent(
        old.count() / width,
        row -> {
          double[] a = old.numbers(row * width, width);
          double[] b = next.numbers(row * width, width);
          return Arrays.equals(a, b) || (old.isFloat() && isSame(old.tensor().name(), a, b));
        });
  }

  /** An output with one dimension is a batch of single numbers, unless something says otherwise. */
  private int rowWidth(ResponseOutput output) {
    boolean singles =
        by == By.AUTO
            && output.tensor().shape().size() == 1
            && !VECTOR_NAMES.matcher(output.tensor().name()).find()
            && !isDistribution(output.numbers(0, output.count()));
    return singles ? 1 : output.width();
  }

  private boolean isSame(String name, double[] a, double[] b) {
    if (Arrays.stream(b).anyMatch(Double::isNaN)) {
      return false;
    }
    if (a.length == 1) {
      double threshold = isProbability(a[0]) && isProbability(b[0]) ? 0.5 : 0;
      return by == By.LABEL
          ? (a[0] > threshold) == (b[0] > threshold)
          : Math.abs(a[0] - b[0]) <= Math.max(NOISE, TOLERANCE * Math.abs(a[0]));
    }
    boolean ofClasses =
        by == By.AUTO
            ? !VECTOR_NAMES.matcher(name).find()
                && (a.length <= MAX_GUESSED_CLASSES
                    || CLASS_NAMES.matcher(name).find()
                    || isDistribution(a))
            : by == By.LABEL;
    return ofClasses
        ? likeliest(a) == likeliest(b)
        : dot(a, b) / Math.sqrt(dot(a, a) * dot(b, b)) >= minCosine;
  }

  private static boolean isProbability(double value) {
    return value >= 0 && value <= 1;
  }

  private static boolean isDistribution(double[] row) {
    return Arrays.stream(row).allMatch(ResponseComparison::isProbability)
        && Math.abs(Arrays.stream(row).sum() - 1) < NOISE;
  }

  private static int likeliest(double[] row) {
    return IntStream.range(0, row.length).reduce(0, (best, i) -> row[i] > row[best] ? i : best);
  }

  private static double dot(double[] a, double[] b) {
    return IntStream.range(0, a.length).mapToDouble(i -> a[i] * b[i]).sum();
  }

  private static double shareOfDifferent(int rows, IntPredicate isSame) {
    return IntStream.range(0, rows).map(row -> isSame.test(row) ? 0 : 1).average().orElse(0);
  }
}
