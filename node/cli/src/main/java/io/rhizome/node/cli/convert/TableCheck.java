// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.convert;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.example.Example;
import io.rhizome.node.executor.tables.TableSchema;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.request.api.RefusedException;
import io.rhizome.node.request.api.ServedModels;
import io.rhizome.node.request.api.json.InstancesReader;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Compares a converted model of tables with its original. The rows go as JSON through the reader of
 * {@code :predict} and the executor, so the conversion prepares none of them. Blocks.
 */
final class TableCheck {
  private static final int MAX_SHOWN_CHARS = 400;

  private final Conversion conversion;
  private final Manifest manifest;
  private final TableSchema schema;

  TableCheck(Conversion conversion, Manifest manifest) throws IOException {
    this.conversion = conversion;
    this.manifest = manifest;
    this.schema = TableSchema.read(conversion.folder());
  }

  /** See {@link ConversionCheck#run}. */
  ConversionCheck.Passed run(Map<String, Path> files, Path folder)
      throws IOException, InterruptedException {
    Example signed = firstAnswered();
    try (LocalTrial trial = new LocalTrial()) {
      trial.load(ConversionCheck.withTrialInputs(manifest, signed, folder), files, folder);
      for (Path file : conversion.cases()) {
        compare(trial, Json.MAPPER.readTree(file.toFile()), Example.read(file));
      }
    } catch (InferenceException e) {
      throw ConversionCheck.failure("the converted model does not run: " + e.getMessage());
    }
    Path file = folder.resolve(Example.FILE);
    signed.write(file);
    return new ConversionCheck.Passed(
        conversion.cases().size(),
        Files.size(file) <= Example.MAX_SIGNED_BYTES ? Optional.of(file) : Optional.empty());
  }

  private Example firstAnswered() throws IOException {
    for (Path file : conversion.cases()) {
      Example answer = Example.read(file);
      if (!answer.outputs().isEmpty()) {
        try {
          return new Example(
              read(manifest, instances(Json.MAPPER.readTree(file.toFile()))),
              answer.outputs(),
              answer.tolerance());
        } catch (InferenceException e) {
          throw ConversionCheck.failure(
              "the converted model does not take the test rows: " + e.getMessage());
        }
      }
    }
    throw ConversionCheck.failure("the original refuses all test rows; pass some with --samples");
  }

  private void compare(LocalTrial trial, JsonNode recorded, Example right)
      throws IOException, InterruptedException {
    JsonNode rows = instances(recorded);
    String refusal = recorded.path("refusal").asText();
    List<Tensor> answer;
    try {
      answer = trial.run(read(manifest, rows));
    } catch (InferenceException e) {
      if (!refusal.isEmpty() && e.code() == Code.INVALID_ARGUMENT) {
        return;
      }
      throw difference(recorded, "it fails: " + e.getMessage());
    }
    if (!refusal.isEmpty()) {
      throw difference(
          recorded,
          "it answers %s, which the original refuses with %s"
              .formatted(shown(rows.get(0)), refusal));
    }
    Optional<String> difference = right.differenceOf(answer, false);
    if (difference.isPresent()) {
      throw difference(recorded, "its " + difference.get());
    }
  }

  private JsonNode instances(JsonNode recorded) {
    if (schema.matrix()) {
      return recorded.path("instances");
    }
    ArrayNode records = Json.MAPPER.createArrayNode();
    for (JsonNode row : recorded.path("instances")) {
      ObjectNode fields = records.addObject();
      for (int i = 0; i < row.size(); i++) {
        fields.set(schema.columns().get(i).name(), row.get(i));
      }
    }
    return records;
  }

  /** Returns the tensors that a node makes of the instances of a request. */
  static List<Tensor> read(Manifest manifest, JsonNode instances)
      throws IOException, InferenceException {
    ModelMetadataResponse model =
        ModelMetadataResponse.newBuilder()
            .addAllInputs(manifest.inputs().stream().map(ServedModels::describe).toList())
            .build();
    byte[] body = Json.MAPPER.writeValueAsBytes(Map.of("instances", instances));
    ModelInferRequest.Builder request;
    try {
      request =
          InstancesReader.read(
              body,
              model,
              manifest.parameters(),
              Integer.MAX_VALUE,
              new InFlightBytes(Integer.MAX_VALUE, System::nanoTime).hold());
    } catch (MalformedException | RefusedException e) {
      throw new InferenceException(Code.INVALID_ARGUMENT, String.valueOf(e.getMessage()), e);
    }
    List<Tensor> tensors = new ArrayList<>();
    for (var input : request.getInputsList()) {
      ByteBuffer data = request.getRawInputContents(tensors.size()).asReadOnlyByteBuffer();
      tensors.add(
          new Tensor(
              input.getName(),
              Datatype.valueOf(input.getDatatype()),
              input.getShapeList(),
              data.order(ByteOrder.LITTLE_ENDIAN)));
    }
    return tensors;
  }

  private static String shown(JsonNode row) {
    String text = row.toString();
    return text.length() <= MAX_SHOWN_CHARS ? text : text.substring(0, MAX_SHOWN_CHARS) + "...";
  }

  private ConfigException difference(JsonNode recorded, String what) {
    return ConversionCheck.failure(
        "the converted model does not answer as %s does. For %s, %s"
            .formatted(conversion.library(), recorded.path("origin").asText(), what));
  }
}
