// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Prompts;
import io.rhizome.node.executor.RequestLimits;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.PromptFields;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.JsonRequestBody;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/**
 * Puts the chosen prompt before the texts of a request for a GGUF embedder. llama.cpp has no
 * prompts.
 */
public final class PromptedTexts {
  /** A text exists as characters, with its prompt, and twice as bytes. */
  private static final int MEMORY_PER_BYTE = 6;

  private PromptedTexts() {}

  /** Returns the request with the prompt in its texts, and without the field that chose it. */
  public static EngineRequest apply(
      EngineRequest request, Prompts prompts, int maxBytes, InFlightBytes.Hold hold)
      throws MalformedException, RefusedException {
    Map<String, String> chosen = new HashMap<>();
    TaskFields.read(
        request.body(),
        (field, json) -> {
          if (PromptFields.has(field)) {
            chosen.put(field, TaskFields.name(field, json));
          }
          json.skipChildren();
        });
    if (chosen.isEmpty()) {
      return request;
    }
    RefusedException.reserveOrThrow(hold, (long) MEMORY_PER_BYTE * request.body().length);
    String input = request.route().equals(TaskRoute.OLLAMA_EMBEDDINGS.path()) ? "prompt" : "input";
    ByteArrayOutputStream edited = new ByteArrayOutputStream();
    try (JsonParser in = JsonRequestBody.JSON.createParser(request.body());
        JsonGenerator out = JsonRequestBody.JSON.createGenerator(edited)) {
      String prompt =
          prompts.choose(
              new Prompts.Choice(
                  chosen.getOrDefault(PromptFields.NAME, ""),
                  chosen.getOrDefault(PromptFields.INPUT_TYPE, "")));
      in.nextToken();
      out.writeStartObject();
      while (in.nextToken() == JsonToken.FIELD_NAME) {
        String field = in.currentName();
        if (PromptFields.has(field)) {
          in.nextToken();
          in.skipChildren();
        } else if (field.equals(input) && !prompt.isEmpty()) {
          out.writeFieldName(field);
          copyTexts(field, prompt, in, out, hold);
        } else {
          out.copyCurrentStructure(in);
        }
      }
      out.writeEndObject();
    } catch (InferenceException e) {
      throw new MalformedException(String.valueOf(e.getMessage()), e);
    } catch (IOException e) {
      throw JsonRequestBody.malformed(e);
    }
    if (edited.size() > maxBytes) {
      throw RefusedException.tooLarge(
          "with their prompts, the texts have more than %d bytes (request.maxBytes)"
              .formatted(maxBytes));
    }
    return new EngineRequest(
        request.method(), request.path(), request.headers(), edited.toByteArray());
  }

  private static void copyTexts(
      String field, String prompt, JsonParser in, JsonGenerator out, InFlightBytes.Hold hold)
      throws IOException, MalformedException, RefusedException {
    if (in.nextToken() != JsonToken.START_ARRAY) {
      copyText(field, prompt, in, out);
      return;
    }
    out.writeStartArray();
    for (int count = 0; in.nextToken() != JsonToken.END_ARRAY; count++) {
      if (count == RequestLimits.MAX_ROWS) {
        throw new MalformedException(
            "field '%s' has more than %d texts; send them in several requests"
                .formatted(field, count));
      }
      RefusedException.reserveOrThrow(hold, (long) MEMORY_PER_BYTE * prompt.length());
      copyText(field, prompt, in, out);
    }
    out.writeEndArray();
  }

  private static void copyText(String field, String prompt, JsonParser in, JsonGenerator out)
      throws IOException, MalformedException {
    if (in.currentToken() != JsonToken.VALUE_STRING) {
      throw TaskFields.wrong(field, "a text or a list of texts, to take a prompt", in);
    }
    out.writeString(prompt + in.getText());
  }
}
