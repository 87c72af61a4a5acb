// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.rhizome.gossip.Bytes;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.JsonRequestBody;
import io.rhizome.scheduler.prompts.Prompt;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Reads the {@link Prompt} of a request in the API of OpenAI, Anthropic or Ollama.
 *
 * <p>The prompt is the strings and numbers of the fields that engines put into it, in the order of
 * their chat templates. Settings, white space and the order of the body's fields do not matter, so
 * the prompt of a conversation's turn is a prefix of the next one. Nothing is decoded or copied.
 *
 * <p>Takes time linear in the body, so a large one must be read off the event loops. Thread-safe.
 */
public final class PromptReader {
  /** The last segments of the paths that generate text. */
  private static final Set<String> GENERATING =
      Set.of("completion", "completions", "messages", "responses", "chat", "generate");

  private static final List<String> FIELDS =
      List.of("tools", "system", "instructions", "context", "messages", "input", "prompt");

  /** Members that clients change between turns, without a change to the engine's prompt. */
  private static final Set<String> IGNORED = Set.of("cache_control", "type");

  /** Members that hold an encoded image, sound or file, which is far longer than its tokens. */
  private static final Set<String> MEDIA =
      Set.of("url", "image_url", "images", "data", "file_data");

  private final Supplier<Bytes> meshKey;

  PromptReader(Supplier<Bytes> meshKey) {
    this.meshKey = meshKey;
  }

  /** Returns the prompt of a tenant's request; {@link Prompt#NONE} if it generates no text. */
  public Prompt read(EngineRequest request, String tenant) {
    return isGenerating(request.path()) ? read(request.body(), tenant) : Prompt.NONE;
  }

  private static boolean isGenerating(String path) {
    int query = path.indexOf('?');
    int end = query < 0 ? path.length() : query;
    return GENERATING.contains(path.substring(path.lastIndexOf('/', end) + 1, end));
  }

  /** Returns the prompt in a body; {@link Prompt#NONE} if it has none or is not JSON. */
  public Prompt read(byte[] body, String tenant) {
    try {
      PromptHasher hasher = new PromptHasher(meshKey.get(), tenant);
      for (int start : fieldStarts(body)) {
        if (start > 0) {
          hashValue(body, start, hasher);
        }
      }
      return hasher.prompt();
    } catch (IOException malformed) {
      return Prompt.NONE;
    }
  }

  /** Returns the offset of the value of each of {@link #FIELDS}, or 0 if it is missing. */
  private static int[] fieldStarts(byte[] body) throws IOException {
    int[] starts = new int[FIELDS.size()];
    try (JsonParser parser = JsonRequestBody.JSON.createParser(body)) {
      boolean isObject = parser.nextToken() == JsonToken.START_OBJECT;
      while (isObject && parser.nextToken() == JsonToken.FIELD_NAME) {
        int field = FIELDS.indexOf(parser.currentName());
        JsonToken value = parser.nextToken();
        if (field >= 0 && (value.isStructStart() || value == JsonToken.VALUE_STRING)) {
          starts[field] = offset(parser);
        }
        parser.skipChildren();
      }
    }
    return starts;
  }

  private static void hashValue(byte[] body, int start, PromptHasher hasher) throws IOException {
    try (JsonParser parser = JsonRequestBody.JSON.createParser(body, start, body.length - start)) {
      String member = "";
      do {
        JsonToken token = parser.nextToken();
        switch (token) {
          case JsonToken.FIELD_NAME -> {
            member = parser.currentName();
            if (IGNORED.contains(member)) {
              parser.nextToken();
              parser.skipChildren();
            }
          }
          case JsonToken.VALUE_STRING -> {
            int from = start + offset(parser) + 1;
            int to = closingQuote(body, from);
            if (MEDIA.contains(member)) {
              hasher.addMedia(body, from, to);
            } else {
              hasher.addText(body, from, to);
            }
          }
          case JsonToken.VALUE_NUMBER_INT -> {
            int from = start + offset(parser);
            hasher.addText(body, from, from + parser.getTextLength());
          }
          default -> {}
        }
      } while (!parser.getParsingContext().inRoot());
    }
  }

  private static int offset(JsonParser parser) {
    return (int) parser.currentTokenLocation().getByteOffset();
  }

  private static int closingQuote(byte[] body, int from) {
    int at = from;
    while (at < body.length && body[at] != '"') {
      at += body[at] == '\\' ? 2 : 1;
    }
    return Math.min(at, body.length);
  }
}
