// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.engine;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Base64;
import java.util.List;
import java.util.Random;

/** Serves OpenAI and Ollama embeddings. Each is a vector of four numbers derived from the text. */
final class MockEmbeddings {
  private static final int SIZE = 4;

  private MockEmbeddings() {}

  static boolean isRoute(String path) {
    return List.of("/v1/embeddings", "/api/embed", "/api/embeddings").contains(path);
  }

  static String answer(String path, JsonNode request) {
    ObjectNode body = JsonNodeFactory.instance.objectNode();
    body.put("model", request.path("model").asText());
    JsonNode input = request.path("input");
    Iterable<JsonNode> texts = input.isArray() ? input : List.of(input);
    if (path.equals("/api/embeddings")) {
      put(vector(request.path("prompt").asText()), body.putArray("embedding"));
    } else if (path.equals("/api/embed")) {
      ArrayNode embeddings = body.putArray("embeddings");
      texts.forEach(text -> put(vector(text.asText()), embeddings.addArray()));
    } else {
      ArrayNode data = body.put("object", "list").putArray("data");
      for (JsonNode text : texts) {
        ObjectNode item = data.addObject().put("object", "embedding").put("index", data.size() - 1);
        float[] vector = vector(text.asText());
        if (request.path("encoding_format").asText().equals("base64")) {
          item.put("embedding", base64(vector));
        } else {
          put(vector, item.putArray("embedding"));
        }
      }
      body.putObject("usage").put("prompt_tokens", data.size()).put("total_tokens", data.size());
    }
    return body.toString();
  }

  private static float[] vector(String text) {
    Random random = new Random(text.hashCode());
    float[] vector = new float[SIZE];
    for (int i = 0; i < SIZE; i++) {
      vector[i] = random.nextFloat();
    }
    return vector;
  }

  private static void put(float[] vector, ArrayNode array) {
    for (float value : vector) {
      array.add(value);
    }
  }

  private static String base64(float[] vector) {
    ByteBuffer bytes = ByteBuffer.allocate(SIZE * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    for (float value : vector) {
      bytes.putFloat(value);
    }
    return Base64.getEncoder().encodeToString(bytes.array());
  }
}
