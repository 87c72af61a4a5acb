// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.convert;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.executor.BatchRows;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.InferenceException.Detail;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.TensorNumbers;
import io.rhizome.node.executor.example.Example;
import io.rhizome.node.executor.tables.TableSchema;
import io.rhizome.node.executor.trial.LocalTrial;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.api.ServedModels;
import io.rhizome.node.serving.api.json.InstancesReader;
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
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Compares a converted model of tables with its original. The rows go as JSON through the reader of
 * {@code :predict} and the executor, so the conversion prepares none of them. Blocks.
 */
final class TableCheck {
  private static final int MAX_SHOWN_CHARS = 400;

  private final Conversion conversion;
  private final Manifest manifest;
  private final TableSchema schema;
  private int comparedRows;
  private int tiedRows;

  /** The first test rows that the model has answered, which are signed with it. */
  private @Nullable Example signed;

  TableCheck(Conversion conversion, Manifest manifest) throws IOException {
    this.conversion = conversion;
    this.manifest = manifest;
    this.schema = TableSchema.read(conversion.folder());
  }

  /** See {@link ConversionCheck#run}. */
  ConversionCheck.Passed run(Map<String, Path> files, Path folder)
      throws IOException, InterruptedException {
    Example first = firstAnswered();
    try (LocalTrial trial = new LocalTrial()) {
      trial.load(ConversionCheck.withTrialInputs(manifest, first, folder), files, folder);
      for (Path file : conversion.cases()) {
        JsonNode recorded = Json.MAPPER.readTree(file.toFile());
        compare(trial, recorded, instances(recorded), Example.read(file));
      }
    } catch (InferenceException e) {
      throw ConversionCheck.failure("the converted model does not run: " + e.getMessage());
    }
    if (tiedRows > comparedRows || (tiedRows > 0 && signed == null)) {
      throw ConversionCheck.failure(
          "%d of %d rows have equally near neighbours with different answers, so nodes would refuse most rows; train with features that tell them apart"
              .formatted(tiedRows, tiedRows + comparedRows));
    }
    Path file = folder.resolve(Example.FILE);
    (signed == null ? first : signed).write(file);
    return new ConversionCheck.Passed(
        conversion.cases().size(),
        Files.size(file) <= Example.MAX_SIGNED_BYTES ? Optional.of(file) : Optional.empty(),
        tiedRows == 0
            ? List.of()
            : List.of(
                "note: nodes refuse %d of the %d compared rows, because equally near neighbours have different answers"
                    .formatted(tiedRows, tiedRows + comparedRows)));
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

  private void compare(LocalTrial trial, JsonNode recorded, JsonNode rows, Example right)
      throws IOException, InterruptedException {
    String refusal = recorded.path("refusal").asText();
    List<Tensor> inputs;
    List<Tensor> answer;
    try {
      inputs = read(manifest, rows);
      answer = trial.run(inputs);
    } catch (InferenceException e) {
      if (!refusal.isEmpty() && e.code() == Code.INVALID_ARGUMENT) {
        return;
      }
      boolean isTied = e.detail() == Detail.TIED_NEIGHBOURS;
      if ((isTied || e.detail() == Detail.NOT_A_NUMBER) && rows.size() > 1) {
        compareHalves(trial, recorded, rows, right);
      } else if (isTied) {
        tiedRows++;
      } else if (e.detail() != Detail.NOT_A_NUMBER
          || (refusal.isEmpty() && areFinite(right.outputs()))) {
        throw difference(recorded, "it fails: " + e.getMessage());
      }
      return;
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
    comparedRows += rows.size();
    if (signed == null && recorded.path("origin").asText().equals("test rows")) {
      signed = new Example(inputs, right.outputs(), right.tolerance());
    }
  }

  /** A refused row fails its whole request, and the others must still be compared. */
  private void compareHalves(LocalTrial trial, JsonNode recorded, JsonNode rows, Example right)
      throws IOException, InterruptedException {
    int half = (rows.size() + 1) / 2;
    List<List<Tensor>> answers = BatchRows.parts(right.outputs(), half);
    for (int i = 0; i < answers.size(); i++) {
      ArrayNode part = Json.MAPPER.createArrayNode();
      rows.valueStream().skip((long) i * half).limit(half).forEach(part::add);
      compare(trial, recorded, part, new Example(List.of(), answers.get(i), right.tolerance()));
    }
  }

  private static boolean areFinite(List<Tensor> outputs) {
    return outputs.stream()
        .filter(output -> output.datatype() == Datatype.FP32)
        .map(TensorNumbers::of)
        .allMatch(numbers ->
            IntStream.range(0, numbers.count())
                .allMatch(i -> Float.isFinite(numbers.get(i).floatValue())));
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
