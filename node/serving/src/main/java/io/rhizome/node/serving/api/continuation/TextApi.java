// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.continuation;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.base.text.WordSearch;
import java.util.Optional;

/** The paths whose streams can be continued, and where their events have the text. */
public enum TextApi {
  CHAT("/v1/chat/completions", "/choices/0/delta", "content"),
  COMPLETION("/v1/completions", "/choices/0", "text"),
  MESSAGES("/v1/messages", "/delta", "text"),
  OLLAMA_CHAT("/api/chat", "/message", "content"),
  OLLAMA_GENERATE("/api/generate", "", "response");

  private static final String DONE = "data: [DONE]\n\n";
  private static final WordSearch OPENAI_ENDS =
      new WordSearch("\"error\"", "[DONE]", "\"finish_reason\":\"", "\"finish_reason\": \"");
  private static final WordSearch ANTHROPIC_ENDS =
      new WordSearch("\"error\"", "_stop", "message_delta");
  private static final WordSearch OLLAMA_ENDS =
      new WordSearch("\"error\"", "\"done\":true", "\"done\": true");

  private final String path;

  @SuppressWarnings("ImmutableEnumChecker") // Jackson's pointers are immutable.
  private final JsonPointer textParent;

  private final String textField;

  TextApi(String path, String textParent, String textField) {
    this.path = path;
    this.textParent = JsonPointer.compile(textParent);
    this.textField = textField;
  }

  /** Returns the API of a path, which may have a query. */
  public static Optional<TextApi> of(String path) {
    int query = path.indexOf('?');
    String bare = query < 0 ? path : path.substring(0, query);
    for (TextApi api : values()) {
      if (api.path.equals(bare)) {
        return Optional.of(api);
      }
    }
    return Optional.empty();
  }

  public String path() {
    return path;
  }

  /** Returns whether this is Ollama's API, in which each line is an event. */
  public boolean isOllama() {
    return this == OLLAMA_CHAT || this == OLLAMA_GENERATE;
  }

  /** Returns the object of an event that has its text; the missing node if there is none. */
  public JsonNode textParent(JsonNode event) {
    return event.at(textParent);
  }

  public String textField() {
    return textField;
  }

  /**
   * Returns true if these events surely complete their stream without a fault. It parses nothing.
   */
  boolean endsWell(String events) {
    return (this == CHAT || this == COMPLETION)
        && (events.endsWith("\n\n" + DONE) || events.equals(DONE))
        && !events.contains("error")
        && !events.contains("abort");
  }

  /** Returns false if these events surely do not end their stream. It parses nothing. */
  boolean mayEnd(byte[] events) {
    return (isOllama() ? OLLAMA_ENDS : this == MESSAGES ? ANTHROPIC_ENDS : OPENAI_ENDS)
        .isIn(events);
  }
}
