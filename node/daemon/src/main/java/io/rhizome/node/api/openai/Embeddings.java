// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.openai;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.rhizome.node.executor.tasks.TaskOutputs;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.InferTensorContents;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferRequest.InferInputTensor;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelInferResponse.InferOutputTensor;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.text.Excerpt;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A request of OpenAI's embeddings API as a request of the Open Inference Protocol, and its answer.
 *
 * @param model the name by which the client knows the model
 * @param texts the texts to embed
 * @param base64 whether vectors are wanted as the base64 of their little-endian floats
 */
public record Embeddings(String model, List<String> texts, boolean base64) {
  /** An estimate: only the node that runs the model knows the token count of a text. */
  private static final int CHARACTERS_PER_TOKEN = 4;

  private static final ObjectMapper JSON = new ObjectMapper();

  public Embeddings {
    texts = List.copyOf(texts);
  }

  /** Reads the body of a request. */
  public static Embeddings read(byte[] body) throws MalformedException {
    JsonNode request;
    try {
      request = JSON.readTree(body);
    } catch (IOException e) {
      throw new MalformedException("the body is not valid JSON: " + e.getMessage(), e);
    }
    if (!request.path("dimensions").isMissingNode() && !request.path("dimensions").isNull()) {
      throw new MalformedException(
          "field 'dimensions' is not supported: the model's vectors have one size; leave it out");
    }
    String format = request.path("encoding_format").asText("float");
    if (!format.equals("float") && !format.equals("base64")) {
      throw new MalformedException(
          "field 'encoding_format' must be float or base64, not " + Excerpt.of(format));
    }
    JsonNode input = request.path("input");
    List<String> texts = new ArrayList<>();
    for (JsonNode text : input.isArray() ? input : List.of(input)) {
      if (!text.isTextual()) {
        throw new MalformedException(
            "field 'input' must be a text or a list of texts; tokens are not supported");
      }
      texts.add(text.textValue());
    }
    if (texts.isEmpty()) {
      throw new MalformedException("field 'input' has no text");
    }
    return new Embeddings(request.path("model").asText(), texts, format.equals("base64"));
  }

  /** Returns whether a model makes one vector of each text. */
  public static boolean isOffered(ModelMetadataResponse model) {
    return model.getInputsCount() == 1
        && model.getInputs(0).getDatatype().equals("BYTES")
        && model.getOutputsCount() == 1
        && model.getOutputs(0).getName().equals(TaskOutputs.EMBEDDING);
  }

  /** The request to that model. */
  public ModelInferRequest.Builder request(ModelMetadataResponse model) {
    InferTensorContents.Builder contents = InferTensorContents.newBuilder();
    texts.forEach(text -> contents.addBytesContents(ByteString.copyFromUtf8(text)));
    return ModelInferRequest.newBuilder()
        .addInputs(
            InferInputTensor.newBuilder()
                .setName(model.getInputs(0).getName())
                .setDatatype("BYTES")
                .addShape(texts.size())
                .setContents(contents));
  }

  /** The body of the answer. */
  public byte[] answer(ModelInferResponse response) throws IOException {
    InferOutputTensor output = response.getOutputs(0);
    int size = (int) output.getShape(1);
    ByteString vectors = response.getRawOutputContents(0);
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    try (JsonGenerator json = JSON.createGenerator(body)) {
      json.writeStartObject();
      json.writeStringField("object", "list");
      json.writeArrayFieldStart("data");
      for (int i = 0; i < output.getShape(0); i++) {
        json.writeStartObject();
        json.writeStringField("object", "embedding");
        json.writeNumberField("index", i);
        json.writeFieldName("embedding");
        int bytes = size * Float.BYTES;
        writeVector(json, vectors.substring(i * bytes, (i + 1) * bytes));
        json.writeEndObject();
      }
      json.writeEndArray();
      json.writeStringField("model", model);
      json.writeObjectFieldStart("usage");
      json.writeNumberField("prompt_tokens", tokens());
      json.writeNumberField("total_tokens", tokens());
      json.writeEndObject();
      json.writeEndObject();
    }
    return body.toByteArray();
  }

  private void writeVector(JsonGenerator json, ByteString vector) throws IOException {
    if (base64) {
      json.writeBinary(vector.toByteArray());
      return;
    }
    FloatBuffer floats =
        vector.asReadOnlyByteBuffer().order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer();
    json.writeStartArray();
    while (floats.hasRemaining()) {
      json.writeNumber(floats.get());
    }
    json.writeEndArray();
  }

  private int tokens() {
    return texts.stream().mapToInt(text -> 1 + text.length() / CHARACTERS_PER_TOKEN).sum();
  }
}
