// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.steps;

import static io.rhizome.node.executor.tasks.TaskOutputs.DETECTIONS;
import static io.rhizome.node.executor.tasks.TaskOutputs.ENTITIES;
import static io.rhizome.node.executor.tasks.TaskOutputs.SCORE;
import static io.rhizome.store.Manifest.CLASSIFICATION;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.api.ServedModels;
import io.rhizome.node.serving.api.json.InferResponseWriter;
import io.rhizome.node.serving.api.json.OutputForms;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A model's response, and the findings in it.
 *
 * @param outputs the data of the outputs by name, except for one that the findings repeat
 * @param called the result of the pipeline that answered; missing if a model did
 */
record StepResponse(
    ModelInferResponse response, List<Finding> findings, ObjectNode outputs, JsonNode called) {
  /** Bounds the JSON tree of a response, which no memory budget covers. */
  static final int MAX_BYTES = 256 << 10;

  private static final List<String> LABELLED = List.of(DETECTIONS, CLASSIFICATION, ENTITIES);
  private static final JsonMapper JSON = JsonMapper.builder().build();

  /**
   * Reads the findings of a response.
   *
   * @param output the output that has them; empty to choose it by its name
   */
  static StepResponse read(String model, ModelInferResponse response, String output)
      throws RefusedException {
    try {
      byte[] json =
          InferResponseWriter.write(response, new OutputForms(false, new TreeMap<>())).bytes();
      Map<String, JsonNode> tensors = new LinkedHashMap<>();
      JSON.readTree(json)
          .path("outputs")
          .forEach(tensor -> tensors.put(tensor.path("name").asText(), tensor));
      String name = output.isEmpty() ? usualOutput(tensors.keySet()) : output;
      JsonNode chosen = tensors.get(name);
      if (chosen == null) {
        throw new MalformedException(
            "it has no output '%s', but %s".formatted(name, tensors.keySet()));
      }
      ObjectNode outputs = JSON.createObjectNode();
      tensors.forEach((key, tensor) -> outputs.set(key, tensor.path("data")));
      outputs.remove(LABELLED.contains(name) ? List.of(name) : List.of());
      JsonNode text = outputs.remove(ServedModels.PIPELINE_RESULT);
      JsonNode called = text == null ? JSON.missingNode() : JSON.readTree(text.path(0).asText());
      List<Finding> findings =
          called.isObject() && output.isEmpty()
              ? listed(model, called.path("findings"))
              : findings(model, name, chosen);
      return new StepResponse(response, findings, outputs, called);
    } catch (IOException | MalformedException | NumberFormatException e) {
      throw new RefusedException(
          ErrorCode.MODEL_FAILED,
          "a step cannot read the answer of model '%s': %s".formatted(model, e.getMessage()));
    }
  }

  private static String usualOutput(Set<String> names) {
    return Stream.of(LABELLED, List.of(SCORE), names)
        .flatMap(Collection::stream)
        .filter(names::contains)
        .findFirst()
        .orElse("");
  }

  /** Reads each row, which is the answer to one input of a batch. */
  private static List<Finding> findings(String model, String name, JsonNode tensor)
      throws IOException, MalformedException {
    List<JsonNode> data = tensor.path("data").valueStream().toList();
    JsonNode shape = tensor.path("shape");
    boolean texts = tensor.path("datatype").asText().equals("BYTES");
    // A list of numbers is one row of class scores, unless a task has made it.
    boolean batched = shape.size() > 1 || texts || name.equals(SCORE);
    int rowSize = Math.max(1, data.size() / (batched ? Math.max(1, shape.path(0).asInt()) : 1));
    List<Finding> findings = new ArrayList<>();
    for (int start = 0; start < data.size(); start += rowSize) {
      List<JsonNode> row = data.subList(start, Math.min(data.size(), start + rowSize));
      String first = row.get(0).asText();
      if (!texts) {
        Finding finding = highest(model, name, row);
        if (data.size() > rowSize) {
          finding.fields().put("row", start / rowSize);
        }
        findings.add(finding);
      } else if (name.equals(CLASSIFICATION)) {
        String[] parts = first.split(":", 3);
        findings.add(new Finding(parts[parts.length - 1], Double.parseDouble(parts[0]), model));
      } else if (LABELLED.contains(name)) {
        findings.addAll(listed(model, JSON.readTree(first)));
      } else {
        findings.add(new Finding(first, 1, model));
      }
    }
    return findings;
  }

  /** A single number is labelled with its output's name, and the highest of several by index. */
  private static Finding highest(String model, String name, List<JsonNode> row)
      throws MalformedException {
    int best = 0;
    for (int i = 0; i < row.size(); i++) {
      if (Double.isNaN(row.get(i).asDouble())) {
        throw new MalformedException("output '" + name + "' has NaN");
      }
      if (row.get(i).asDouble() > row.get(best).asDouble()) {
        best = i;
      }
    }
    return new Finding(row.size() == 1 ? name : "" + best, row.get(best).asDouble(), model);
  }

  private static List<Finding> listed(String model, JsonNode list) {
    List<Finding> findings = new ArrayList<>();
    for (JsonNode member : list) {
      if (member instanceof ObjectNode fields) {
        String label = fields.path("label").asText();
        double score = fields.path("score").asDouble();
        String finder = fields.path("model").asText(model);
        List<Finding> inner = listed(model, fields.path("findings"));
        fields.remove(List.of("label", "score", "model", "findings"));
        findings.add(new Finding(label, score, finder, fields, inner));
      }
    }
    return findings;
  }
}
