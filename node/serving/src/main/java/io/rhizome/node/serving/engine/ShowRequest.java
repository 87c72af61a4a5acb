// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.engine;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.protocol.MalformedException;
import java.io.IOException;

/** The body of Ollama's {@code /api/show}, which may have its model in the field {@code name}. */
public final class ShowRequest {
  /** Far more than names and options take. */
  private static final int MAX_BYTES = 16 << 10;

  private static final ObjectMapper JSON = new ObjectMapper(JsonRequestBody.JSON.copy());

  private ShowRequest() {}

  /** Returns the name of the model; empty if the body is large or malformed. */
  public static String modelIn(byte[] body) {
    try {
      return body.length > MAX_BYTES
          ? ""
          : JsonRequestBody.read(withModel(body)).model().orElse("");
    } catch (MalformedException reportedByTheIngress) {
      return "";
    }
  }

  /** Moves {@code name} to {@code model} if that is empty, as Ollama's command line leaves it. */
  public static byte[] withModel(byte[] body) {
    try {
      if (body.length <= MAX_BYTES
          && JSON.readTree(body) instanceof ObjectNode fields
          && fields.path("model").asText("").isEmpty()
          && fields.path("name").isTextual()) {
        fields.set("model", fields.remove("name"));
        return JSON.writeValueAsBytes(fields);
      }
      return body;
    } catch (IOException e) {
      // RequestBody says what is wrong with it.
      return body;
    }
  }
}
