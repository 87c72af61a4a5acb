// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.json;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.ByteString;
import io.rhizome.node.engines.EnginePaths;
import io.rhizome.node.engines.JsonRequestBody;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.InferTensorContents;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferRequest.InferInputTensor;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelInferResponse.InferOutputTensor;
import io.rhizome.node.text.Excerpt;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Set;

/**
 * A line of OpenAI's batch format: a request for an engine. Jobs keep it as a request of the Open
 * Inference Protocol, whose only input is the body, and its answer likewise.
 *
 * @param customId the client's own id of the request
 * @param path of the engine's API, such as {@code /v1/chat/completions}
 * @param body the bytes of the JSON object, as the client wrote them
 */
@SuppressWarnings("ArrayRecordComponent") // Passed along once; never compared or hashed.
public record BatchLine(String customId, String path, byte[] body) {
  private static final Set<String> FIELDS = Set.of("custom_id", "method", "url", "body");
  private static final String PATH = "openai_url";
  private static final String STATUS = "openai_status";
  private static final String BODY = "body";
  private static final String BYTES = "BYTES";

  /** Returns whether a line has this format, by its first field. */
  public static boolean is(byte[] line) {
    try (JsonParser parser = JsonRequestBody.JSON.createParser(line)) {
      return parser.nextToken() == JsonToken.START_OBJECT
          && parser.nextToken() == JsonToken.FIELD_NAME
          && FIELDS.contains(parser.currentName());
    } catch (IOException e) {
      return false;
    }
  }

  /** Reads a line. */
  public static BatchLine read(byte[] line) throws MalformedException {
    String customId = "";
    String path = "";
    byte[] body = {};
    try (JsonParser parser = JsonRequestBody.JSON.createParser(line)) {
      parser.nextToken();
      while (parser.nextToken() == JsonToken.FIELD_NAME) {
        String name = parser.currentName();
        JsonToken value = parser.nextToken();
        switch (name) {
          case "custom_id" -> customId = parser.getText();
          case "url" -> path = parser.getText();
          case "method" -> requirePost(parser.getText());
          case BODY -> {
            int start = (int) parser.currentTokenLocation().getByteOffset();
            parser.skipChildren();
            int end = (int) parser.currentLocation().getByteOffset();
            body = value == JsonToken.START_OBJECT ? Arrays.copyOfRange(line, start, end) : body;
          }
          default -> parser.skipChildren();
        }
      }
    } catch (IOException e) {
      throw new MalformedException("the line is not valid JSON: " + e.getMessage(), e);
    }
    return validated(customId, path, body);
  }

  private static BatchLine validated(String customId, String path, byte[] body)
      throws MalformedException {
    if (customId.isEmpty() || !EnginePaths.isOpenAi(path) || body.length == 0) {
      throw new MalformedException(
          "a line of a batch needs custom_id, a url such as /v1/chat/completions, and an object as body");
    }
    JsonRequestBody request = JsonRequestBody.read(body);
    if (request.model().isEmpty() || request.isStreamed(false)) {
      throw new MalformedException("the body needs a model, and stream must not be true");
    }
    return new BatchLine(customId, path, body);
  }

  private static void requirePost(String method) throws MalformedException {
    if (!method.equals("POST")) {
      throw new MalformedException("method must be POST, not " + Excerpt.of(method));
    }
  }

  /** Converts the line to a job item. */
  public ModelInferRequest request() {
    return ModelInferRequest.newBuilder()
        .setId(customId)
        .putParameters(PATH, InferParameter.newBuilder().setStringParam(path).build())
        .addInputs(
            InferInputTensor.newBuilder()
                .setName(BODY)
                .setDatatype(BYTES)
                .addShape(1)
                .setContents(contents(body)))
        .build();
  }

  private static InferTensorContents contents(byte[] body) {
    return InferTensorContents.newBuilder().addBytesContents(ByteString.copyFrom(body)).build();
  }

  /** Returns whether a job's item was made by {@link #request}. */
  public static boolean is(ModelInferRequest item) {
    return item.containsParameters(PATH);
  }

  /** Returns whether an encoded item was made by {@link #request}, by its first bytes. */
  public static boolean isStartOf(byte[] item) {
    return new String(item, StandardCharsets.ISO_8859_1).contains(PATH);
  }

  /** Reads and validates a job item, which a client may have built without {@link #request}. */
  public static BatchLine of(ModelInferRequest item) throws MalformedException {
    if (item.getInputsCount() != 1
        || item.getInputs(0).getContents().getBytesContentsCount() != 1) {
      throw new MalformedException(
          "an item with the parameter " + PATH + " needs the body as its only input");
    }
    return validated(
        item.getId(),
        item.getParametersOrThrow(PATH).getStringParam(),
        item.getInputs(0).getContents().getBytesContents(0).toByteArray());
  }

  /** Converts an engine's response to a job result. */
  public ModelInferResponse answer(String model, int status, byte[] answer) {
    return ModelInferResponse.newBuilder()
        .setModelName(model)
        .setId(customId)
        .putParameters(STATUS, InferParameter.newBuilder().setInt64Param(status).build())
        .addOutputs(
            InferOutputTensor.newBuilder()
                .setName(BODY)
                .setDatatype(BYTES)
                .addShape(1)
                .setContents(contents(answer)))
        .build();
  }

  /** Returns whether an answer was made by {@link #answer}. */
  static boolean is(ModelInferResponse answer) {
    return answer.containsParameters(STATUS);
  }

  static long status(ModelInferResponse answer) {
    return answer.getParametersOrThrow(STATUS).getInt64Param();
  }

  static String body(ModelInferResponse answer) {
    return answer.getOutputs(0).getContents().getBytesContents(0).toStringUtf8();
  }
}
