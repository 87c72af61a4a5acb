// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.translate;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.api.openai.ScoreScale;
import io.rhizome.node.serving.engine.JsonRequestBody;
import io.rhizome.node.serving.engine.Requester;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reads the fields of JSON objects with their types checked. A null counts as absent. */
public final class Fields {
  static final ObjectMapper JSON = new ObjectMapper(JsonRequestBody.JSON.copy());

  /** Bounds the tree of a body. A long session of an agent has some ten thousand. */
  private static final int MAX_TOKENS = 500_000;

  /** The memory of a tree and of its translation: for each token, and for each byte of text. */
  private static final int BYTES_PER_TOKEN = 128;

  private static final int BYTES_PER_BYTE = 4;

  /**
   * The fields by which clients ask for a ranker's logits. The first does so if it is true, and the
   * others if they are false. None may reach an engine: one answer with logits would change how the
   * node reads the scores for all later clients.
   */
  public static final List<String> SCALE_FIELDS =
      List.of(ScoreScale.RAW_SCORES, "normalize", "use_activation", "activation", "softmax");

  private Fields() {}

  /**
   * What a pass over a body finds, before a tree is built of it.
   *
   * @param tokens the number of names, values and brackets
   * @param asksForScale whether it has a field that chooses the scale of a ranking's scores
   * @param truncate the body's field of that name; null unless it is true or false
   */
  public record Survey(
      long tokens, boolean hasDimensions, boolean asksForScale, @Nullable Boolean truncate) {
    /** Reads a body up to its first error, which the engine or a later reader reports. */
    public static Survey of(byte[] body) {
      long tokens = 0;
      boolean dimensions = false;
      boolean scale = false;
      Boolean truncate = null;
      try (JsonParser parser = JsonRequestBody.JSON.createParser(body)) {
        for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
          tokens++;
          boolean isGiven = token.isScalarValue() && token != JsonToken.VALUE_NULL;
          dimensions |= isGiven && "dimensions".equals(parser.currentName());
          // Engines in Python also take 0 and "false" for false.
          scale |= isGiven && SCALE_FIELDS.contains(String.valueOf(parser.currentName()));
          if (token.isBoolean() && "truncate".equalsIgnoreCase(parser.currentName())) {
            truncate = token == JsonToken.VALUE_TRUE;
          }
        }
      } catch (IOException e) {
        // The fields that were read so far count.
      }
      return new Survey(tokens, dimensions, scale, truncate);
    }
  }

  /** Returns the tree of a request's body, or nothing if the node has no memory for it now. */
  public static Optional<JsonNode> readTree(byte[] body, Requester requester)
      throws IOException, MalformedException {
    long tokens = Survey.of(body).tokens();
    if (tokens > MAX_TOKENS) {
      throw new MalformedException(
          "the body has %d JSON tokens, and at most %d are translated; send less at once"
              .formatted(tokens, MAX_TOKENS));
    }
    long bytes = tokens * BYTES_PER_TOKEN + (long) body.length * BYTES_PER_BYTE;
    return bytes <= Integer.MAX_VALUE && requester.reserve((int) bytes)
        ? Optional.of(JSON.readTree(body))
        : Optional.empty();
  }

  /** Returns the tree of a text, or the missing node if it is no JSON. */
  public static JsonNode parse(String text) {
    try {
      return JSON.readTree(text);
    } catch (JsonProcessingException e) {
      return MissingNode.getInstance();
    }
  }

  /** Returns a field of that type, or the missing node. */
  static JsonNode get(JsonNode object, String name, JsonNodeType type) throws MalformedException {
    if (!object.hasNonNull(name)) {
      return MissingNode.getInstance();
    }
    JsonNode value = object.path(name);
    if (value.getNodeType() != type) {
      throw new MalformedException(
          "field '%s' must be of type %s, not %s"
              .formatted(name, nameOf(type), nameOf(value.getNodeType())));
    }
    return value;
  }

  private static String nameOf(JsonNodeType type) {
    return type.name().toLowerCase(Locale.ROOT);
  }

  static String text(JsonNode object, String name) throws MalformedException {
    return get(object, name, JsonNodeType.STRING).asText();
  }

  static JsonNode array(JsonNode object, String name) throws MalformedException {
    return get(object, name, JsonNodeType.ARRAY);
  }

  static boolean flag(JsonNode object, String name, boolean absent) throws MalformedException {
    return get(object, name, JsonNodeType.BOOLEAN).asBoolean(absent);
  }

  /** Adds each field under its name in lower case, since Ollama ignores the case of names. */
  static void foldNames(JsonNode value) {
    if (value instanceof ObjectNode object) {
      for (var field : List.copyOf(object.properties())) {
        object.set(field.getKey().toLowerCase(Locale.ROOT), field.getValue());
      }
    }
  }

  public static ObjectNode object() {
    return JSON.createObjectNode();
  }

  public static byte[] bytes(JsonNode value) {
    try {
      return JSON.writeValueAsBytes(value);
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }
}
