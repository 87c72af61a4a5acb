// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.translate;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Converts the answer of {@code /v1/embeddings}, or of Ollama's {@code /api/embed}. Shortens the
 * vectors itself, because llama.cpp ignores {@code dimensions}.
 *
 * @param model the model's name as the client gave it
 * @param dimensions the most numbers of a vector
 */
record EmbeddingResponse(Shape shape, String model, int dimensions) implements ResponseFormat {
  /** The value of {@link #dimensions} for vectors that the engine has shortened and scaled. */
  static final int UNCHANGED = 0;

  private static final ObjectReader READER =
      Fields.JSON
          .readerFor(Answer.class)
          .without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

  /** The answers that a client may expect. */
  enum Shape {
    /** {@code /api/embed}: vectors of length 1. */
    OLLAMA,
    /** {@code /api/embeddings}: one vector as the engine gave it. */
    OLLAMA_SINGLE,
    OPENAI,
    OPENAI_BASE64
  }

  record Answer(
      @Nullable List<Item> data,
      @Nullable JsonNode usage,
      @Nullable List<float[]> embeddings,
      @JsonProperty("prompt_eval_count") long tokens) {
    /** Returns Ollama's answer in OpenAI's form, and any other as it is. */
    Answer inOpenAiForm() {
      if (embeddings == null || data != null) {
        return this;
      }
      List<Item> items = new ArrayList<>();
      embeddings.forEach(vector -> items.add(new Item(items.size(), vector)));
      JsonNode used = Fields.object().put("prompt_tokens", tokens).put("total_tokens", tokens);
      return new Answer(items, used, null, tokens);
    }
  }

  @SuppressWarnings("ArrayRecordComponent") // Never compared or hashed.
  record Item(int index, float @Nullable [] embedding) {}

  @Override
  public byte[] convert(byte[] body) throws IOException {
    Answer given = READER.readValue(body);
    Answer answer = given == null ? null : given.inOpenAiForm();
    List<Item> items = answer == null ? null : answer.data();
    if (answer == null || items == null || items.isEmpty() || items.contains(null)) {
      throw new IOException("it has no embeddings");
    }
    ObjectNode out = Fields.object();
    ArrayNode vectors = out.arrayNode();
    for (Item item : items.stream().sorted(Comparator.comparingInt(Item::index)).toList()) {
      float[] vector = item.embedding();
      if (vector == null) {
        throw new IOException("item " + item.index() + " has no embedding");
      }
      add(vectors, vector);
    }
    JsonNode usage = answer.usage() == null ? Fields.object() : answer.usage();
    switch (shape) {
      case OLLAMA -> out.put("model", model).set("embeddings", vectors);
      case OLLAMA_SINGLE -> out.set("embedding", vectors.get(0));
      default ->
          out.put("object", "list")
              .put("model", model)
              .<ObjectNode>set("data", vectors)
              .set("usage", usage);
    }
    if (!isOpenAi() && usage.hasNonNull("prompt_tokens")) {
      out.put("prompt_eval_count", usage.path("prompt_tokens").asLong());
    }
    return Fields.bytes(out);
  }

  private void add(ArrayNode vectors, float[] vector) {
    if (!isOpenAi()) {
      vectors.addPOJO(shape == Shape.OLLAMA ? shorten(vector) : vector);
      return;
    }
    float[] shortened = dimensions == UNCHANGED ? vector : shorten(vector);
    int index = vectors.size();
    vectors
        .addObject()
        .put("object", "embedding")
        .put("index", index)
        .putPOJO("embedding", shape == Shape.OPENAI ? shortened : base64(shortened));
  }

  /** Returns the first numbers of a vector, scaled to length 1. */
  private float[] shorten(float[] vector) {
    float[] kept = Arrays.copyOf(vector, Math.min(dimensions, vector.length));
    double squares = 0;
    for (float number : kept) {
      squares += (double) number * number;
    }
    double length = Math.sqrt(squares);
    for (int i = 0; length > 0 && i < kept.length; i++) {
      kept[i] = (float) (kept[i] / length);
    }
    return kept;
  }

  private static String base64(float[] vector) {
    ByteBuffer bytes =
        ByteBuffer.allocate(vector.length * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    bytes.asFloatBuffer().put(vector);
    return Base64.getEncoder().encodeToString(bytes.array());
  }

  private boolean isOpenAi() {
    return shape == Shape.OPENAI || shape == Shape.OPENAI_BASE64;
  }

  @Override
  public String mediaType() {
    return isOpenAi() ? "application/json" : ResponseFormat.super.mediaType();
  }

  @Override
  public byte[] convertError(byte[] body) {
    if (!isOpenAi()) {
      return OllamaErrors.convert(body);
    }
    JsonNode error = Fields.parse(new String(body, StandardCharsets.UTF_8)).path("error");
    return error.isTextual() ? Fields.bytes(OllamaErrors.inOpenAiForm(400, error.asText())) : body;
  }
}
