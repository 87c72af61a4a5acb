// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.store.TensorSpec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;

/** A repository's {@code config.json}, which describes its model; empty if there is none. */
record ModelConfig(ModelSettings settings) {
  static final String REGRESSION = "regression";
  static final String MULTI_LABEL = "multi_label_classification";
  static final String SINGLE_LABEL = "single_label_classification";

  /** Bounds the names that {@code num_labels} makes up. */
  private static final int MAX_UNNAMED_LABELS = 100_000;

  JsonNode json() {
    return settings.json();
  }

  /** Returns how the model was trained, which decides how its logits become scores. */
  String problemType() {
    return settings.oneOf("problem_type", SINGLE_LABEL, MULTI_LABEL, REGRESSION);
  }

  /** Returns the model's class name in transformers, such as {@code BertModel}. */
  String architecture() {
    return json().path("architectures").path(0).asText();
  }

  /** Returns whether the architecture has the given head, such as {@code TokenClassification}. */
  boolean isFor(String purpose) {
    return architecture().endsWith("For" + purpose);
  }

  /**
   * The names of its classes, class 0 first; {@link IllegalArgumentException} if one is missing.
   */
  List<String> labels() {
    JsonNode named = json().path("id2label");
    if (!settings.has("id2label")) {
      int count = Math.min(settings.size("num_labels", 2), MAX_UNNAMED_LABELS);
      return IntStream.range(0, count).mapToObj(i -> "LABEL_" + i).toList();
    }
    List<String> labels = new ArrayList<>();
    for (int i = 0; i < named.size(); i++) {
      JsonNode label = named.path(Integer.toString(i));
      if (!label.isTextual() && !label.isNumber()) {
        throw new IllegalArgumentException(
            "config.json: 'id2label' has no name for class " + i + " of " + named.size());
      }
      labels.add(label.asText());
    }
    return Collections.unmodifiableList(labels);
  }

  /**
   * Returns {@link #labels()}. Throws {@link IllegalArgumentException} if the output's size
   * differs.
   */
  List<String> labels(TensorSpec scores) {
    List<String> labels = labels();
    long classes = scores.shape().get(scores.shape().size() - 1);
    if (classes != -1 && classes != labels.size()) {
      throw new IllegalArgumentException(
          "config.json names %d classes, the output is %s".formatted(labels.size(), scores));
    }
    return labels;
  }
}
