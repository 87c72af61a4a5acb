// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.executor.tables.TableSchema;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.PromptFields;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.protocol.inference.ModelMetadataResponse.TensorMetadata;
import io.rhizome.store.Datatype;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Parses a request of KServe's first protocol, {@code {"instances": [...]}}. An instance is one
 * row: the value of the model's only input, or an object with a value for each input or column.
 */
public final class InstancesReader {
  /** The names that a conversion gives to an input which has none in the original. */
  private static final Set<String> UNNAMED = Set.of("X", "x0", "text");

  private final ModelMetadataResponse model;
  private final Map<String, RawTensor> inputs = new LinkedHashMap<>();
  private final @Nullable TableFields table;

  /** The position of each named column in the only input. */
  private final Map<String, Integer> columns;

  private final ModelInferRequest.Builder request = ModelInferRequest.newBuilder();
  private long rows;

  private InstancesReader(
      ModelMetadataResponse model,
      @Nullable TableFields table,
      int maxBytes,
      InFlightBytes.Hold hold) {
    this.model = model;
    this.table = table;
    boolean takesMatrix =
        model.getInputsCount() == 1
            && model.getInputs(0).getDatatype().equals(Datatype.FP64.name());
    this.columns = table != null && takesMatrix ? table.columns() : Map.of();
    for (TensorMetadata input : model.getInputsList()) {
      RawTensor tensor =
          new RawTensor(
              "instances of '" + input.getName() + "'",
              Datatype.valueOf(input.getDatatype()),
              maxBytes,
              hold);
      tensor.beginRows();
      if (table != null) {
        tensor.takeCells(!table.words().contains(input.getName()));
      }
      inputs.put(input.getName(), tensor);
    }
  }

  /**
   * Converts a body to the request for a model.
   *
   * @param parameters those of the model's manifest
   * @param maxBytes the maximum raw size of a tensor
   * @param hold accounts for the tensors' memory
   */
  public static ModelInferRequest.Builder read(
      byte[] body,
      ModelMetadataResponse model,
      Map<String, String> parameters,
      int maxBytes,
      InFlightBytes.Hold hold)
      throws MalformedException, RefusedException {
    if (model.getInputsCount() == 0) {
      throw new MalformedException(
          "model '%s' takes no tensors; call it at /v1/chat/completions"
              .formatted(model.getName()));
    }
    InstancesReader reader = new InstancesReader(model, TableFields.of(parameters), maxBytes, hold);
    // A parser keeps a string as characters of two bytes.
    boolean texts =
        model.getInputsList().stream()
            .anyMatch(input -> input.getDatatype().equals(Datatype.BYTES.name()));
    long textBytes = texts ? 2L * body.length : 0;
    RefusedException.reserveOrThrow(hold, textBytes);
    try (JsonParser json = InferRequestReader.JSON.createParser(body)) {
      json.nextToken();
      JsonObjects.fields("the request's JSON", json, name -> reader.readField(name, json));
      if (json.nextToken() != null) {
        throw new MalformedException("the request's JSON goes on after its end");
      }
    } catch (JsonProcessingException e) {
      throw JsonErrors.of(e);
    } catch (IOException e) {
      throw new MalformedException("the request's JSON cannot be read: " + e.getMessage(), e);
    }
    hold.shrink(textBytes);
    return reader.build();
  }

  private void readOption(String name, JsonParser json) throws IOException, MalformedException {
    if (name.equals(Truncation.PERMISSION) && json.currentToken().isBoolean()) {
      Truncation.permit(request, json.getBooleanValue());
    } else if (PromptFields.has(name) && json.currentToken() != JsonToken.VALUE_NULL) {
      PromptParameters.merge(request, name, JsonObjects.text(name, json));
    }
  }

  private void readField(String name, JsonParser json)
      throws IOException, MalformedException, RefusedException {
    readOption(name, json);
    if (name.equals("parameters") && json.currentToken() == JsonToken.START_OBJECT) {
      JsonObjects.fields(
          name,
          json,
          parameter -> {
            readOption(parameter, json);
            json.skipChildren();
          });
      return;
    }
    if (!(name.equals("instances") || name.equals("inputs"))
        || json.currentToken() != JsonToken.START_ARRAY) {
      json.skipChildren();
      return;
    }
    for (; json.nextToken() != JsonToken.END_ARRAY; rows++) {
      if (json.currentToken() == JsonToken.START_OBJECT) {
        readObject(json);
      } else if (inputs.size() == 1) {
        onlyInput().addValue(json);
      } else {
        throw notOneValueEach();
      }
    }
  }

  /**
   * The only input may have any name, unless it is a named column. Other fields are unused columns.
   */
  private void readObject(JsonParser json)
      throws IOException, MalformedException, RefusedException {
    Set<RawTensor> seen = new HashSet<>();
    for (String name = json.nextFieldName(); name != null; name = json.nextFieldName()) {
      if (inputs.size() == 1 && seen.isEmpty() && name.equals(RawTensor.BASE64_FIELD)) {
        onlyInput().addValue(json);
        return;
      }
      json.nextToken();
      if (columns.size() > 1 && seen.isEmpty() && json.currentToken().isScalarValue()) {
        readRecord(json);
        return;
      }
      RawTensor input = inputOf(name);
      if (input == null) {
        json.skipChildren();
      } else if (seen.add(input)) {
        input.addValue(json);
      } else {
        throw notOneValueEach();
      }
    }
    if (seen.size() < inputs.size()) {
      throw notOneValueEach();
    }
  }

  private @Nullable RawTensor inputOf(String field) {
    if (inputs.size() == 1 && columns.size() == 1 && !inputs.containsKey(field)) {
      return columns.containsKey(field) || columns.containsKey(TableSchema.looseName(field))
          ? onlyInput()
          : null;
    }
    if (inputs.size() == 1
        && (table == null || (table.unused().isEmpty() && UNNAMED.containsAll(inputs.keySet())))) {
      return onlyInput();
    }
    return inputs.get(
        table == null || inputs.containsKey(field) ? field : TableSchema.looseName(field));
  }

  /** Reads a row of the only input by the names of its columns, from the first field's value on. */
  private void readRecord(JsonParser json)
      throws IOException, MalformedException, RefusedException {
    double[] row = new double[columns.size()];
    BitSet seen = new BitSet();
    RawTensor matrix = onlyInput();
    for (; json.currentToken() != JsonToken.END_OBJECT; json.nextValue()) {
      String name = json.currentName();
      Integer position =
          columns.get(columns.containsKey(name) ? name : TableSchema.looseName(name));
      if (position == null) {
        json.skipChildren();
        continue;
      }
      try {
        row[position] = matrix.real64(json, json.currentToken());
      } catch (MalformedException e) {
        throw new MalformedException(
            "row %d, column '%s': expected a number or null, got '%.64s'"
                .formatted(rows, name, json.getText()),
            e);
      }
      seen.set(position);
    }
    if (seen.cardinality() < row.length) {
      throw new MalformedException(
          "row %d lacks the column '%s'; send null if its value is missing"
              .formatted(rows, List.copyOf(columns.keySet()).get(seen.nextClearBit(0))));
    }
    matrix.addRow(row);
  }

  private RawTensor onlyInput() {
    return inputs.values().iterator().next();
  }

  private MalformedException notOneValueEach() {
    return new MalformedException(
        "instances[%d] must have one value for each of the inputs %s"
            .formatted(rows, columns.size() == 1 ? columns.keySet() : inputs.keySet()));
  }

  private ModelInferRequest.Builder build() throws MalformedException {
    if (rows == 0) {
      throw new MalformedException("instances is missing or empty; expected a list of rows");
    }
    for (TensorMetadata input : model.getInputsList()) {
      RawTensor tensor = Objects.requireNonNull(inputs.get(input.getName()));
      List<Long> shape = tensor.endRows();
      // A row may be flat, or one value for a column.
      if (shape.size() < input.getShapeCount() && input.getShapeList().lastIndexOf(-1L) < 1) {
        shape = new ArrayList<>(input.getShapeList());
        shape.set(0, rows);
      }
      tensor.requireShape(shape);
      request
          .addInputsBuilder()
          .setName(input.getName())
          .setDatatype(input.getDatatype())
          .addAllShape(shape);
      request.addRawInputContents(tensor.bytes());
    }
    return request;
  }
}
