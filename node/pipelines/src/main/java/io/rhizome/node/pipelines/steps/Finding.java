// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.steps;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.policy.resources.PipelineSpec;
import java.util.List;
import java.util.stream.Stream;

/**
 * A label with its score, from one model.
 *
 * @param fields the model's other fields, such as {@code box}; must not be modified
 * @param inner the findings of later steps in this finding's box
 */
public record Finding(
    String label, double score, String model, ObjectNode fields, List<Finding> inner) {

  Finding(String label, double score, String model) {
    this(label, score, model, JsonNodeFactory.instance.objectNode(), List.of());
  }

  boolean hasBox() {
    return fields.path("box").isObject();
  }

  boolean meets(PipelineSpec.Condition condition) {
    return condition.matches(label, score);
  }

  Finding withInner(List<Finding> more) {
    return new Finding(
        label, score, model, fields, Stream.concat(inner.stream(), more.stream()).toList());
  }

  /** Returns the label, and those of inner findings in the form {@code person/helmet}. */
  Stream<String> labels() {
    return Stream.concat(Stream.of(label), inner.stream().map(one -> label + "/" + one.label));
  }

  public ObjectNode toJson() {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    json.put("label", label).put("score", score).put("model", model).setAll(fields);
    inner.forEach(one -> json.withArrayProperty("findings").add(one.toJson()));
    return json;
  }
}
