// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.openai;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.ByteString;
import io.rhizome.node.engines.call.JsonRequestBody;
import io.rhizome.node.executor.tasks.TaskOutputs;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelInferResponse.InferOutputTensor;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.text.Excerpt;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Set;

/**
 * A request of OpenAI's embeddings API as a request of the Open Inference Protocol, and its answer.
 *
 * @param model the name by which the client knows the model
 * @param base64 whether vectors are wanted as the base64 of their little-endian floats
 * @param tokens an estimate, since only the node that runs the model knows the real count
 */
public record Embeddings(String model, boolean base64, long tokens) {
  /** The memory that parsing takes for each byte of a body: characters, then the tensor. */
  public static final int MEMORY_PER_BYTE = 3;

  /** The most texts that models take in one request. */
  private static final int MAX_TEXTS = 16_384;

  private static final int CHARACTERS_PER_TOKEN = 4;

  /** Models cut longer texts, and the rest must not be charged. Few read more than this. */
  private static final int MAX_TOKENS_OF_TEXT = 8_192;

  /** A piece of the answer ends after the vector that passes this size. */
  private static final int PIECE_BYTES = 64 << 10;

  /** Returns whether a model makes one vector of each text. */
  public static boolean isOffered(ModelMetadataResponse model) {
    return model.getInputsCount() == 1
        && model.getInputs(0).getDatatype().equals("BYTES")
        && model.getOutputsCount() == 1
        && model.getOutputs(0).getName().equals(TaskOutputs.EMBEDDING);
  }

  /** Reads the body of a request, and adds its texts to {@code request} as the model's input. */
  public static Embeddings read(
      byte[] body, ModelMetadataResponse model, ModelInferRequest.Builder request)
      throws MalformedException {
    String name = "";
    boolean base64 = false;
    Texts texts = new Texts();
    try (JsonParser json = JsonRequestBody.JSON.createParser(body)) {
      json.nextToken();
      while (json.nextToken() == JsonToken.FIELD_NAME) {
        String field = json.currentName();
        if (json.nextToken() != JsonToken.VALUE_NULL) {
          switch (field) {
            case "model" -> name = json.getText();
            case "encoding_format" -> base64 = isBase64(json);
            case "input" -> texts = Texts.read(json);
            case "dimensions" ->
                throw new MalformedException(
                    "field 'dimensions' is not supported: the model's vectors have one size; leave it out");
            default -> json.skipChildren();
          }
        }
      }
    } catch (IOException e) {
      throw new MalformedException("the body is not valid JSON: " + e.getMessage(), e);
    }
    if (texts.count == 0) {
      throw new MalformedException("field 'input' has no text");
    }
    request
        .addRawInputContents(texts.raw)
        .addInputsBuilder()
        .setName(model.getInputs(0).getName())
        .setDatatype("BYTES")
        .addShape(texts.count);
    return new Embeddings(name, base64, texts.tokens);
  }

  private static boolean isBase64(JsonParser json) throws IOException, MalformedException {
    String format =
        new String(
            json.getTextCharacters(), json.getTextOffset(), Math.min(100, json.getTextLength()));
    if (!format.equals("float") && !format.equals("base64")) {
      throw new MalformedException(
          "field 'encoding_format' must be float or base64, not " + Excerpt.of(format));
    }
    return format.equals("base64");
  }

  /** The texts of a request as a raw tensor: each is its length, then its UTF-8. */
  private static final class Texts {
    ByteString raw = ByteString.EMPTY;
    int count;
    long tokens;

    static Texts read(JsonParser json) throws IOException, MalformedException {
      Texts texts = new Texts();
      if (json.currentToken() != JsonToken.START_ARRAY) {
        texts.add(json);
        return texts;
      }
      while (json.nextToken() != JsonToken.END_ARRAY) {
        texts.add(json);
      }
      return texts;
    }

    private void add(JsonParser json) throws IOException, MalformedException {
      if (json.currentToken() != JsonToken.VALUE_STRING) {
        throw new MalformedException(
            "field 'input' must be a text or a list of texts; tokens are not supported");
      }
      if (count++ == MAX_TEXTS) {
        throw new MalformedException(
            "field 'input' has more than " + MAX_TEXTS + " texts; send them in several requests");
      }
      // A string of the text would be one more copy of it.
      ByteString.Output utf8 = ByteString.newOutput();
      try (Writer writer = new OutputStreamWriter(utf8, StandardCharsets.UTF_8)) {
        tokens += Math.min(MAX_TOKENS_OF_TEXT, 1 + json.getText(writer) / CHARACTERS_PER_TOKEN);
      }
      ByteBuffer length =
          ByteBuffer.allocate(Integer.BYTES).order(ByteOrder.LITTLE_ENDIAN).putInt(utf8.size());
      raw = raw.concat(ByteString.copyFrom(length.flip())).concat(utf8.toByteString());
    }
  }

  /** Begins the body of the answer. Throws if the response has no vectors. */
  public Answer answer(ModelInferResponse response) throws IOException {
    if (response.getOutputsCount() == 1 && response.getRawOutputContentsCount() == 1) {
      InferOutputTensor output = response.getOutputs(0);
      ByteString vectors = response.getRawOutputContents(0);
      if (output.getShapeCount() == 2
          && output.getShape(0) * output.getShape(1) * Float.BYTES == vectors.size()) {
        return new Answer(
            this,
            vectors,
            Truncation.of(response),
            output.getShape(0),
            (int) output.getShape(1) * Float.BYTES);
      }
    }
    throw new IOException("it has no vectors");
  }

  /** Writes the body of an answer in pieces. One call at a time. */
  public static final class Answer {
    private final Embeddings request;
    private final ByteString vectors;
    private final Set<Integer> truncated;
    private final long count;
    private final int vectorBytes;
    private final ByteArrayOutputStream piece = new ByteArrayOutputStream();
    private final JsonGenerator json;
    private int written;

    private Answer(
        Embeddings request, ByteString vectors, Set<Integer> truncated, long count, int vectorBytes)
        throws IOException {
      this.request = request;
      this.vectors = vectors;
      this.truncated = truncated;
      this.count = count;
      this.vectorBytes = vectorBytes;
      this.json = JsonRequestBody.JSON.createGenerator(piece);
      json.writeStartObject();
      json.writeStringField("object", "list");
      json.writeArrayFieldStart("data");
    }

    /** Returns whether the last piece has been written. */
    public boolean isComplete() {
      return json.isClosed();
    }

    /** Returns the next piece. */
    public byte[] next() {
      piece.reset();
      try {
        while (written < count && piece.size() < PIECE_BYTES) {
          writeVector(written++);
        }
        if (written == count) {
          writeEnd();
        }
      } catch (IOException e) {
        throw new UncheckedIOException("writing to memory cannot fail", e);
      }
      return piece.toByteArray();
    }

    private void writeVector(int index) throws IOException {
      ByteString vector = vectors.substring(index * vectorBytes, (index + 1) * vectorBytes);
      json.writeStartObject();
      json.writeStringField("object", "embedding");
      json.writeNumberField("index", index);
      if (truncated.contains(index)) {
        json.writeBooleanField("truncated", true);
      }
      json.writeFieldName("embedding");
      if (request.base64()) {
        json.writeBinary(vector.toByteArray());
      } else {
        FloatBuffer floats =
            vector.asReadOnlyByteBuffer().order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer();
        json.writeStartArray();
        while (floats.hasRemaining()) {
          json.writeNumber(floats.get());
        }
        json.writeEndArray();
      }
      json.writeEndObject();
    }

    private void writeEnd() throws IOException {
      json.writeEndArray();
      json.writeStringField("model", request.model());
      json.writeObjectFieldStart("usage");
      json.writeNumberField("prompt_tokens", request.tokens());
      json.writeNumberField("total_tokens", request.tokens());
      json.writeEndObject();
      json.writeEndObject();
      json.close();
    }
  }
}
