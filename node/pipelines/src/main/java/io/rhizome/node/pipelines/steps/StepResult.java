// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.steps;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.protocol.AnsweringModel;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.util.List;
import java.util.Locale;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The outcome of a pipeline's steps for one input.
 *
 * @param kept false if a step's {@code keep} left nothing
 * @param outputs the other outputs of the steps on the whole input; must not be modified
 * @param escalationError the reason why a first answer stands; empty unless {@code FAILED}
 * @param skippedBoxes the boxes on which a step did not run, because there were too many
 * @param truncated true if a step cut a text, or a list of detections
 * @param models the {@linkplain AnsweringModel#toString models} that answered, each once
 * @param first the response of the first step, after its escalation
 */
public record StepResult(
    boolean kept,
    List<Finding> findings,
    ObjectNode outputs,
    Escalated escalated,
    String escalationError,
    int skippedBoxes,
    boolean truncated,
    List<String> models,
    ModelInferResponse first) {

  /** The fate of an input's escalations. If they differ, the later constant counts. */
  public enum Escalated {
    NONE,
    ANSWERED,
    FAILED;

    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** The labels that are present, for sinks that take only changes. */
  public SortedSet<String> labels() {
    return findings.stream()
        .flatMap(Finding::labels)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Adds the result's fields to an object, and returns that. */
  public ObjectNode writeTo(ObjectNode json) {
    ArrayNode list = json.putArray("findings");
    findings.forEach(finding -> list.add(finding.toJson()));
    if (!outputs.isEmpty()) {
      json.set("outputs", outputs);
    }
    if (escalated != Escalated.NONE) {
      json.put("escalation", escalated.text());
    }
    if (escalated == Escalated.FAILED) {
      json.put("escalationError", escalationError);
    }
    if (skippedBoxes > 0) {
      json.put("skippedBoxes", skippedBoxes);
    }
    if (truncated) {
      json.put("truncated", true);
    }
    return writeModelsTo(json);
  }

  /** Adds the field {@code models} to an object, unless no model has run, and returns that. */
  public ObjectNode writeModelsTo(ObjectNode json) {
    if (!models.isEmpty()) {
      models.forEach(json.putArray("models")::add);
    }
    return json;
  }
}
