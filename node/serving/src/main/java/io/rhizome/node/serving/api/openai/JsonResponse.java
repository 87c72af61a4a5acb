// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import com.fasterxml.jackson.core.JsonGenerator;
import io.rhizome.node.serving.engine.JsonRequestBody;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;

/** An answer that is one JSON object, written in small steps that are gathered into pieces. */
abstract class JsonResponse implements TaskRequest.Body {
  /** A piece ends after the step that passes this size. */
  private static final int PIECE_BYTES = 64 << 10;

  private final ByteArrayOutputStream piece = new ByteArrayOutputStream();
  final JsonGenerator json;

  JsonResponse() throws IOException {
    json = JsonRequestBody.JSON.createGenerator(piece);
    json.writeStartObject();
  }

  /** Writes the next step, and returns whether another one follows. */
  abstract boolean writeStep() throws IOException;

  /** Writes the last fields of an answer in OpenAI's form. */
  final void writeUsage(String model, long tokens) throws IOException {
    json.writeStringField("model", model);
    json.writeObjectFieldStart("usage");
    json.writeNumberField("prompt_tokens", tokens);
    json.writeNumberField("total_tokens", tokens);
    json.writeEndObject();
  }

  @Override
  public final byte[] next() {
    try {
      while (!isComplete() && piece.size() < PIECE_BYTES) {
        if (!writeStep()) {
          json.writeEndObject();
          json.close();
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("writing to memory cannot fail", e);
    }
    byte[] bytes = piece.toByteArray();
    piece.reset();
    return bytes;
  }

  @Override
  public final boolean isComplete() {
    return json.isClosed();
  }
}
