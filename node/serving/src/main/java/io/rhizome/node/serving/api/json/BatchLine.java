// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.node.TextNode;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.protocol.AnsweringModel;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.InferTensorContents;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferRequest.InferInputTensor;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelInferResponse.InferOutputTensor;
import io.rhizome.node.serving.engine.EnginePaths;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.JsonRequestBody;
import io.rhizome.text.Excerpt;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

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
  private static final String WRONG_ENCODING =
      "the line is in neither UTF-8 nor UTF-16: save it in UTF-8";

  /**
   * Returns whether a line has this format: it begins with one of the format's fields, or has a
   * {@code custom_id} and no {@code inputs}.
   */
  public static boolean is(byte[] line) {
    try (JsonParser parser = JsonRequestBody.JSON.createParser(line)) {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        return false;
      }
      String name = parser.nextFieldName();
      if (name != null && FIELDS.contains(name)) {
        return true;
      }
      boolean hasId = false;
      for (; name != null && !name.equals("inputs"); name = parser.nextFieldName()) {
        hasId |= name.equals("custom_id");
        parser.nextToken();
        parser.skipChildren();
      }
      return hasId && name == null;
    } catch (IOException e) {
      return false;
    }
  }

  /** Reads a line of {@link JsonLines}. */
  public static BatchLine read(byte[] line) throws MalformedException, RefusedException {
    Fields fields = new Fields(line);
    try (JsonParser parser = JsonRequestBody.JSON.createParser(line)) {
      parser.nextToken();
      JsonObjects.fields("the line", parser, name -> fields.read(name, parser));
      requireEnd(line, (int) parser.currentLocation().getByteOffset());
    } catch (JsonProcessingException e) {
      throw JsonErrors.of(e);
    } catch (IOException e) {
      // An array has no other faults than those of its encoding.
      throw new MalformedException(WRONG_ENCODING, e);
    }
    return validated(fields.customId, fields.path, fields.body);
  }

  private static void requireEnd(byte[] line, int from) throws MalformedException {
    for (int i = from; i < line.length; i++) {
      if (!Character.isWhitespace(line[i])) {
        throw new MalformedException(
            "the request's JSON goes on after its end: end each request with a line feed, as jq -c"
                + " does");
      }
    }
  }

  /** The fields of a line that were read so far. */
  private static final class Fields {
    final byte[] utf8;
    String customId = "";
    String path = "";
    byte[] body = {};

    Fields(byte[] utf8) {
      this.utf8 = utf8;
    }

    void read(String name, JsonParser parser) throws IOException, MalformedException {
      switch (name) {
        case "custom_id" -> {
          if (parser.currentToken().isStructStart()) {
            throw new MalformedException("custom_id must be a string");
          }
          customId = parser.getText();
        }
        case "url" -> path = JsonObjects.text(name, parser);
        case "method" -> requirePost(JsonObjects.text(name, parser));
        case BODY -> {
          if (parser.currentToken() != JsonToken.START_OBJECT) {
            throw new MalformedException("a line of a batch needs an object as body");
          }
          int start = (int) parser.currentTokenLocation().getByteOffset();
          parser.skipChildren();
          body = Arrays.copyOfRange(utf8, start, (int) parser.currentLocation().getByteOffset());
        }
        default -> parser.skipChildren();
      }
    }
  }

  private static BatchLine validated(String customId, String path, byte[] body)
      throws MalformedException {
    if (customId.isEmpty()) {
      throw new MalformedException("a line of a batch needs custom_id");
    }
    if (!EnginePaths.isOpenAi(path)) {
      throw new MalformedException(
          "a line of a batch needs a url such as /v1/chat/completions, not " + Excerpt.of(path));
    }
    if (body.length == 0) {
      throw new MalformedException("a line of a batch needs an object as body");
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

  /** Returns the request that an engine gets. */
  public EngineRequest message() {
    return new EngineRequest("POST", path, Map.of("content-type", "application/json"), body);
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
    ByteString body = item.getInputsCount() == 1 ? onlyElement(item) : null;
    if (body == null) {
      throw new MalformedException(
          "an item with the parameter " + PATH + " needs the body as its only input");
    }
    return validated(
        item.getId(), item.getParametersOrThrow(PATH).getStringParam(), body.toByteArray());
  }

  /**
   * Returns the only element of the first input, from typed or raw contents; null if it has more.
   */
  private static @Nullable ByteString onlyElement(ModelInferRequest item) {
    if (item.getRawInputContentsCount() == 0) {
      InferTensorContents contents = item.getInputs(0).getContents();
      return contents.getBytesContentsCount() == 1 ? contents.getBytesContents(0) : null;
    }
    ByteBuffer raw =
        item.getRawInputContents(0).asReadOnlyByteBuffer().order(ByteOrder.LITTLE_ENDIAN);
    return raw.remaining() >= Integer.BYTES && raw.getInt() == raw.remaining()
        ? UnsafeByteOperations.unsafeWrap(raw)
        : null;
  }

  /** Converts an engine's response to a job result. */
  public ModelInferResponse answer(String model, AnsweringModel named, int status, byte[] answer) {
    return named
        .writeTo(ModelInferResponse.newBuilder().setModelName(model))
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

  /** Returns the engine's answer as JSON on one line. Other text becomes a JSON string. */
  static String body(ModelInferResponse answer) {
    String text = answer.getOutputs(0).getContents().getBytesContents(0).toStringUtf8();
    // Valid JSON has line breaks only between its tokens.
    return isOneValue(text)
        ? text.strip().replace('\n', ' ').replace('\r', ' ')
        : TextNode.valueOf(text).toString();
  }

  private static boolean isOneValue(String text) {
    try (JsonParser parser = JsonRequestBody.JSON.createParser(text)) {
      return parser.nextToken() != null && parser.skipChildren().nextToken() == null;
    } catch (IOException e) {
      return false;
    }
  }
}
