// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.infer;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.protocol.AnsweringModel;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.api.json.InferResponseWriter;
import io.rhizome.node.serving.api.json.OutputForms;
import io.rhizome.store.Datatype;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;

/** Formats an inference response as text or as Open Inference Protocol v2 JSON. */
public final class InferResponseText {
  private static final int MAX_SHOWN = 16;
  private static final OutputForms ALL_JSON = new OutputForms(false, new TreeMap<>());

  private final JsonNode response;
  private final List<String> cuts;
  private final AnsweringModel model;

  /** Throws {@link IOException} if the response is malformed. */
  public InferResponseText(ModelInferResponse response) throws IOException {
    this.cuts =
        Truncation.of(response).stream()
            .map(row -> Truncation.describe(response, "text " + row, "image " + row))
            .toList();
    this.model = AnsweringModel.of(response);
    try {
      this.response = Json.MAPPER.readTree(InferResponseWriter.write(response, ALL_JSON).bytes());
    } catch (MalformedException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  JsonNode json() {
    return response;
  }

  /**
   * Prints one line per row for a task's response, otherwise all output tensors.
   *
   * @param inputs the name of each row's input; printed if there are several
   */
  void print(PrintWriter out, List<String> inputs) {
    List<String> lines = new AnswerLines(response, inputs).lines();
    if (lines.isEmpty()) {
      printOutputs(out);
    }
    lines.forEach(out::println);
    cuts.forEach(out::println);
    String escalation = parameter("rhizome_escalation");
    if (escalation.equals("answered")) {
      out.println("escalated: the second model answered");
    } else if (escalation.equals("failed")) {
      out.println("escalation failed: the first model's answer stands; --json shows the reason");
    }
    String by = parameter("rhizome_served_by");
    if (!by.isEmpty()) {
      String path = parameter("rhizome_path").replace(",", " -> ");
      out.println("served by " + by + " via " + path + (lines.isEmpty() ? "" : " with " + model));
    }
  }

  private void printOutputs(PrintWriter out) {
    out.println(
        "model %s %s %s"
            .formatted(
                model.name(),
                model.version().isEmpty() && !model.weights().isEmpty() ? "weights" : "version",
                model.versionOrWeights()));
    for (JsonNode output : response.path("outputs")) {
      JsonNode data = output.path("data");
      String shown =
          StreamSupport.stream(data.spliterator(), false)
              .limit(MAX_SHOWN)
              .map(JsonNode::asText)
              .collect(Collectors.joining(" "));
      String rest =
          data.size() > MAX_SHOWN ? " ... (" + data.size() + " in all; --json shows them)" : "";
      String type = output.path("datatype").asText();
      JsonNode shape = output.path("shape");
      out.println(output.path("name").asText() + " " + type + shape + ": " + shown + rest);
      boolean scores = type.equals(Datatype.FP32.name()) && shape.size() == 2;
      if (scores && shape.path(0).asLong() == 1) {
        argmax(data).ifPresent(index -> out.println("  argmax " + index));
      }
    }
  }

  private String parameter(String name) {
    return response.path("parameters").path(name).asText();
  }

  /** Returns the index of the largest element, or empty if any element is not a number. */
  private static OptionalInt argmax(JsonNode data) {
    int best = 0;
    for (int i = 0; i < data.size(); i++) {
      if (!data.get(i).isNumber()) {
        return OptionalInt.empty();
      }
      if (data.get(i).asDouble() > data.get(best).asDouble()) {
        best = i;
      }
    }
    return data.isEmpty() ? OptionalInt.empty() : OptionalInt.of(best);
  }
}
