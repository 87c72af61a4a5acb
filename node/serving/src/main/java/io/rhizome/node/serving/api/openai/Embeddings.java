// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.ByteString;
import io.rhizome.node.executor.tasks.TaskOutputs;
import io.rhizome.node.executor.tasks.TextShapes;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.PromptFields;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelInferResponse.InferOutputTensor;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.api.json.PromptParameters;
import io.rhizome.node.serving.previous.PreviousResponses;
import io.rhizome.text.Excerpt;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.SortedSet;

/** A request for embeddings in OpenAI's API or in one of Ollama's two, and its answer. */
final class Embeddings implements TaskRequest {
  private static final String IMAGE = "image";

  private final TaskRoute route;

  /** The name by which the client knows the model. */
  private String model = "";

  /** True if vectors are wanted as the base64 of their little-endian floats. */
  private boolean base64;

  /** The wanted size of vectors; 0 for the model's own. */
  private int dimensions;

  /**
   * True if vectors are wanted as the model pools them, as TEI's {@code "normalize": false} asks.
   */
  private boolean raw;

  /** True if the request itself asks for vectors of length 1. */
  private boolean normalizes;

  /** True if the request says that all its inputs are images. */
  private boolean hasOnlyImages;

  private long tokens;

  private Embeddings(TaskRoute route) {
    this.route = route;
  }

  static boolean isOffered(ModelMetadataResponse model) {
    return model.getInputsCount() == 1
        && model.getOutputs(0).getName().equals(TaskOutputs.EMBEDDING);
  }

  static Embeddings read(
      TaskRoute route, byte[] body, ModelMetadataResponse model, ModelInferRequest.Builder request)
      throws MalformedException {
    Embeddings embeddings = new Embeddings(route);
    boolean single = route == TaskRoute.OLLAMA_EMBEDDINGS;
    String input = single ? "prompt" : "input";
    InputTexts texts = new InputTexts(input);
    String taken = model.getInputs(0).getName();
    if (route == TaskRoute.OLLAMA_EMBED) {
      Truncation.permit(request, true);
    }
    TaskFields.read(
        body,
        (field, json) -> {
          if (!field.equals(input)) {
            embeddings.readOption(field, json, request);
          } else if (single || json.currentToken() != JsonToken.START_ARRAY) {
            readInput(json, texts, taken);
          } else {
            readList(json, texts, taken);
          }
        });
    texts.addTo(request, taken);
    for (int i = 0; embeddings.hasOnlyImages && i < texts.texts().size(); i++) {
      requireImage(texts, i, taken);
    }
    if (single && texts.texts().size() > 1) {
      throw new MalformedException("field 'prompt' must be given once");
    }
    boolean ofImages = taken.equals(IMAGE);
    if (embeddings.raw && !ofImages) {
      request.addOutputsBuilder().setName(TaskOutputs.RAW_EMBEDDING);
    } else if (!ofImages
        && request.getParametersMap().keySet().stream().anyMatch(PromptFields::has)) {
      request.addOutputsBuilder().setName(TaskOutputs.PROMPTED_EMBEDDING);
    }
    embeddings.tokens =
        ofImages
            ? texts.texts().size()
            : taken.equals(TextShapes.TEXT_OR_IMAGE) ? texts.tokensBesideImages() : texts.tokens();
    return embeddings;
  }

  /** Reads a text, an image, or an object with one of the two, as Jina's clients send it. */
  private static void readInput(JsonParser json, InputTexts texts, String taken)
      throws IOException, MalformedException {
    int index = texts.texts().size();
    if (json.currentToken() != JsonToken.START_OBJECT) {
      texts.add(json);
      return;
    }
    TaskFields.readObject(
        json,
        (field, value) -> {
          if (!field.equals("text") && !field.equals(IMAGE)) {
            throw notOneInput(index);
          }
          texts.add(value);
          if (field.equals(IMAGE)) {
            requireImage(texts, index, taken);
          }
        });
    if (texts.texts().size() != index + 1) {
      throw notOneInput(index);
    }
  }

  private static MalformedException notOneInput(int index) {
    return new MalformedException(
        "input[%d] must be a text, or have one field 'text' or 'image'".formatted(index));
  }

  /** Keeps an image, or the URL of one, from being embedded as a text. */
  private static void requireImage(InputTexts texts, int index, String taken)
      throws MalformedException {
    if (!taken.equals(IMAGE) && !taken.equals(TextShapes.TEXT_OR_IMAGE)) {
      throw new MalformedException(
          "input[%d] is an image, but the model embeds only texts; use a model such as CLIP or SigLIP"
              .formatted(index));
    }
    if (!InputTexts.isImage(texts.texts().get(index))) {
      throw new MalformedException(
          "input[%d] is no image in Base64; send the file as a data: URL, because nodes fetch no URLs"
              .formatted(index));
    }
  }

  private static void readList(JsonParser json, InputTexts texts, String taken)
      throws IOException, MalformedException {
    while (json.nextToken() != JsonToken.END_ARRAY) {
      if (json.currentToken() == JsonToken.START_ARRAY
          || json.currentToken() == JsonToken.VALUE_NUMBER_INT) {
        throw new MalformedException(
            "field 'input' must be a text or a list of texts; tokens are not supported: with LangChain, pass check_embedding_ctx_length=False");
      }
      if (json.currentToken() != JsonToken.VALUE_STRING
          && json.currentToken() != JsonToken.START_OBJECT) {
        throw TaskFields.wrong("input", "a text or a list of texts", json);
      }
      readInput(json, texts, taken);
    }
  }

  private void readOption(String field, JsonParser json, ModelInferRequest.Builder request)
      throws IOException, MalformedException {
    if (field.equals("model")) {
      model = json.getText();
    } else if (field.equals("dimensions") || field.equals("output_dimension")) {
      dimensions = TaskFields.positive(field, json);
    } else if (PromptFields.has(field) || field.equals("task")) {
      // Jina's clients call the input type a task.
      PromptParameters.merge(
          request,
          field.equals("task") ? PromptFields.INPUT_TYPE : field,
          TaskFields.name(field, json));
    } else if (field.equals("modality") && TaskFields.word(json).equals(IMAGE)) {
      hasOnlyImages = true;
    } else if (field.equals(Truncation.PERMISSION) || field.equals("truncation")) {
      Truncation.permit(request, TaskFields.flag(field, json));
    } else if (field.equals("truncate_prompt_tokens") && TaskFields.word(json).equals("-1")) {
      // Clients of vLLM ask in this way for a cut at the model's limit.
      Truncation.permit(request, true);
    } else if (field.equals("normalize") || field.equals("normalized")) {
      normalizes = TaskFields.flag(field, json);
      raw = !normalizes;
    } else if (field.equals("encoding_format") && route == TaskRoute.EMBEDDINGS) {
      String format = TaskFields.word(json);
      base64 = format.equals("base64");
      if (!base64 && !format.equals("float")) {
        throw new MalformedException(
            "field 'encoding_format' must be float or base64, not " + Excerpt.of(format));
      }
    } else {
      UnusualFields.skipOrRefuse(field, json);
    }
  }

  @Override
  public long tokens() {
    return tokens;
  }

  @Override
  public Body answer(ModelInferResponse response) throws IOException, MalformedException {
    if (response.getOutputsCount() != 1 || response.getRawOutputContentsCount() != 1) {
      throw new IOException("it has no vectors");
    }
    InferOutputTensor output = response.getOutputs(0);
    ByteString vectors = response.getRawOutputContents(0);
    if (output.getShapeCount() != 2
        || vectors.isEmpty()
        || output.getShape(0) * output.getShape(1) * Float.BYTES != vectors.size()) {
      throw new IOException("it has no vectors");
    }
    int size = (int) output.getShape(1);
    if (dimensions > size) {
      throw new MalformedException(
          "field 'dimensions' is %d, but the model's vectors have %d; ask for no more, or leave it out"
              .formatted(dimensions, size));
    }
    PreviousResponses.requireFinite(vectors, output.getShape(0));
    return new Vectors(vectors, size, Truncation.of(response));
  }

  /** Writes one vector in each step. */
  private final class Vectors extends JsonResponse {
    private final ByteString vectors;
    private final int size;
    private final SortedSet<Integer> truncated;
    private int written;

    Vectors(ByteString vectors, int size, SortedSet<Integer> truncated) throws IOException {
      this.vectors = vectors;
      this.size = size;
      this.truncated = truncated;
      switch (route) {
        case OLLAMA_EMBEDDINGS -> json.writeFieldName("embedding");
        case OLLAMA_EMBED -> json.writeArrayFieldStart("embeddings");
        default -> {
          json.writeStringField("object", "list");
          json.writeArrayFieldStart("data");
        }
      }
    }

    @Override
    boolean writeStep() throws IOException {
      int index = written++;
      if (route == TaskRoute.EMBEDDINGS) {
        json.writeStartObject();
        json.writeStringField("object", "embedding");
        json.writeNumberField("index", index);
        if (truncated.contains(index)) {
          json.writeBooleanField("truncated", true);
        }
        json.writeFieldName("embedding");
        write(vector(index));
        json.writeEndObject();
      } else {
        write(vector(index));
      }
      if (route != TaskRoute.OLLAMA_EMBEDDINGS && written * size * Float.BYTES < vectors.size()) {
        return true;
      }
      writeEnd();
      return false;
    }

    /** As at OpenAI and Ollama, shortened vectors and all of {@code /api/embed} have length 1. */
    private float[] vector(int index) {
      float[] vector = new float[dimensions == 0 ? size : dimensions];
      int start = index * size * Float.BYTES;
      vectors
          .substring(start, start + size * Float.BYTES)
          .asReadOnlyByteBuffer()
          .order(ByteOrder.LITTLE_ENDIAN)
          .asFloatBuffer()
          .get(vector);
      if (!raw && (normalizes || vector.length < size || route == TaskRoute.OLLAMA_EMBED)) {
        double square = 0;
        for (float value : vector) {
          square += (double) value * value;
        }
        for (int i = 0; square > 0 && i < vector.length; i++) {
          vector[i] = (float) (vector[i] / Math.sqrt(square));
        }
      }
      return vector;
    }

    private void write(float[] vector) throws IOException {
      if (base64) {
        ByteBuffer bytes = ByteBuffer.allocate(vector.length * Float.BYTES);
        bytes.order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer().put(vector);
        json.writeBinary(bytes.array());
        return;
      }
      json.writeStartArray();
      for (float value : vector) {
        json.writeNumber(value);
      }
      json.writeEndArray();
    }

    private void writeEnd() throws IOException {
      if (route != TaskRoute.OLLAMA_EMBEDDINGS) {
        json.writeEndArray();
      }
      if (route == TaskRoute.EMBEDDINGS) {
        writeUsage(model, tokens);
        return;
      }
      json.writeStringField("model", model);
      json.writeNumberField("prompt_eval_count", tokens);
      if (!truncated.isEmpty()) {
        json.writeFieldName("truncated");
        json.writeArray(truncated.stream().mapToInt(index -> index).toArray(), 0, truncated.size());
      }
    }
  }
}
