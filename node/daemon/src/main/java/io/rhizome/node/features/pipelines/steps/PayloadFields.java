// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.pipelines.steps;

import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.rhizome.node.executor.steps.MediaFormat;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelMetadataResponse.TensorMetadata;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Makes a model's inputs from the fields of a JSON payload. Without a list of fields, each input is
 * the field of its name. A model with one input gets all listed fields in it, in their order; a
 * model with several gets one field in each.
 */
final class PayloadFields {
  /** Bounds the payload's tree, which no memory budget covers. */
  private static final int MAX_BYTES = 512 << 10;

  private static final JsonMapper JSON =
      JsonMapper.builder()
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .enable(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS)
          .build();

  private PayloadFields() {}

  /** Returns a request in the JSON of the Open Inference Protocol. */
  static byte[] toRequest(
      ByteString payload, List<String> fields, String model, List<TensorMetadata> inputs)
      throws MalformedException {
    if (inputs.size() > 1 && !fields.isEmpty() && fields.size() != inputs.size()) {
      throw new MalformedException(
          "source.fields lists %d fields, but model '%s' has %d inputs; list one for each"
              .formatted(fields.size(), model, inputs.size()));
    }
    JsonNode root = parse(payload, model);
    ObjectNode request = JSON.createObjectNode();
    for (int i = 0; i < inputs.size(); i++) {
      TensorMetadata input = inputs.get(i);
      ArrayNode data = JSON.createArrayNode();
      if (fields.isEmpty()) {
        boolean bare = inputs.size() == 1 && !root.isObject();
        flatten(bare ? root : field(root, input.getName()), data);
      } else {
        for (String name : inputs.size() == 1 ? fields : List.of(fields.get(i))) {
          flatten(field(root, name), data);
        }
      }
      ObjectNode tensor = request.withArrayProperty("inputs").addObject();
      tensor.put("name", input.getName()).put("datatype", input.getDatatype());
      shape(input, data.size()).forEach(tensor.putArray("shape")::add);
      tensor.set("data", data);
    }
    return request.toString().getBytes(StandardCharsets.UTF_8);
  }

  private static JsonNode parse(ByteString payload, String model) throws MalformedException {
    if (MediaFormat.isDecoded(payload.asReadOnlyByteBuffer())) {
      throw new MalformedException(
          "the input is an image or a recording, but model '%s' takes tensors; push it with --preprocess"
              .formatted(model));
    }
    if (payload.size() > MAX_BYTES) {
      throw new MalformedException(
          "the payload has %d bytes; JSON may have %d".formatted(payload.size(), MAX_BYTES));
    }
    try {
      JsonNode root = JSON.readTree(payload.newInput());
      if (root.isMissingNode()) {
        throw new MalformedException("the payload is empty");
      }
      return root;
    } catch (IOException e) {
      throw new MalformedException("the payload is not JSON, which model '" + model + "' needs", e);
    }
  }

  /** Finds a field by its name, or by a path such as {@code accel.x}. */
  private static JsonNode field(JsonNode root, String name) throws MalformedException {
    JsonNode value = root.has(name) ? root.path(name) : root.at("/" + name.replace('.', '/'));
    if (value.isMissingNode() || value.isNull()) {
      throw new MalformedException(
          "the payload has no field '" + name + "'; source.fields names the fields to read");
    }
    return value;
  }

  private static void flatten(JsonNode value, ArrayNode into) {
    if (value.isArray()) {
      value.forEach(element -> flatten(element, into));
    } else {
      into.add(value);
    }
  }

  /** The last dimension that varies takes the elements, and the others that vary are 1. */
  private static List<Long> shape(TensorMetadata input, int elements) {
    List<Long> shape = new ArrayList<>(input.getShapeList());
    int varying = shape.lastIndexOf(-1L);
    shape.replaceAll(Math::abs);
    if (varying >= 0) {
      long fixed = shape.stream().reduce(1L, (a, b) -> a * b);
      shape.set(varying, Math.max(1, elements / Math.max(1, fixed)));
    }
    return shape;
  }
}
