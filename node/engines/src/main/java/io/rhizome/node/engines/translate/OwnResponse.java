// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.translate;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;

/**
 * Converts an answer of Ollama's {@code /api/chat} or {@code /api/generate} to the client's API. An
 * answer without streaming is read as a stream of one piece.
 */
abstract class OwnResponse implements ResponseFormat {
  /** Bounds the text that is kept for the whole answer, and for events that repeat it. */
  private static final int MAX_KEPT_CHARACTERS = 4 << 20;

  final JsonNode asked;
  final boolean streams;
  final long createdSeconds;

  /** The part of ids that differs between answers. */
  final String serial;

  private final StringBuilder events = new StringBuilder();
  private long keptCharacters;
  private boolean begun;
  private boolean ended;
  private JsonNode whole = MissingNode.getInstance();

  /** The number of tool calls so far. */
  int calls;

  OwnResponse(JsonNode asked, Instant now) {
    this.asked = asked;
    this.streams = asked.path("stream").asBoolean();
    this.createdSeconds = now.getEpochSecond();
    this.serial = "%x%08x".formatted(now.toEpochMilli(), asked.hashCode() ^ now.getNano());
  }

  /**
   * A tool call.
   *
   * @param arguments a JSON object
   */
  record Call(String id, String name, JsonNode arguments) {}

  abstract void onBegin();

  abstract void onThinking(String text);

  /** Receives a text, and the log probabilities of its tokens if the client asked for them. */
  abstract void onText(String text, JsonNode logprobs);

  abstract void onCall(Call call);

  /**
   * Ends the stream, and returns the whole answer.
   *
   * @param limited whether a limit of tokens ended it
   */
  abstract JsonNode onEnd(boolean limited, long promptTokens, long answerTokens);

  /** Returns whether {@link #onEnd} needs the whole text. */
  boolean keepsText() {
    return !streams;
  }

  void onError(String message) {
    emit("", OllamaErrors.inOpenAiForm(500, message));
  }

  /** Adds an event, whose name may be empty, to the stream. */
  final void emit(String name, Object data) {
    if (streams) {
      events.append(name.isEmpty() ? "" : "event: " + name + "\n");
      events.append("data: ").append(data).append("\n\n");
    }
  }

  @Override
  public final byte[] convert(byte[] body) throws IOException {
    read(Fields.JSON.readTree(body));
    byte[] stream = endStream();
    return streams ? stream : Fields.bytes(whole);
  }

  @Override
  public final byte[] convertEvent(String data) throws IOException {
    JsonNode piece = Fields.JSON.readTree(data);
    if (piece.hasNonNull("error")) {
      ended = true;
      onError(OllamaErrors.message(piece, data));
    } else if (!ended) {
      read(piece);
    }
    return takeEvents();
  }

  @Override
  public final byte[] endStream() throws IOException {
    if (!ended) {
      throw new IOException("it ends too early");
    }
    return takeEvents();
  }

  private void read(JsonNode piece) throws IOException {
    if (!begun) {
      begun = true;
      onBegin();
    }
    JsonNode message = piece.path("message");
    String thinking = message.path("thinking").asText("");
    String text = message.path("content").asText(piece.path("response").asText(""));
    JsonNode toolCalls = message.path("tool_calls");
    keptCharacters += keepsText() ? thinking.length() + text.length() : 0;
    keptCharacters += toolCalls.toString().length();
    if (keptCharacters > MAX_KEPT_CHARACTERS) {
      throw new IOException("it has more than " + MAX_KEPT_CHARACTERS + " characters");
    }
    if (!thinking.isEmpty()) {
      onThinking(thinking);
    }
    if (!text.isEmpty() || piece.hasNonNull("logprobs")) {
      onText(text, piece.path("logprobs"));
    }
    for (JsonNode call : toolCalls) {
      JsonNode arguments = call.at("/function/arguments");
      onCall(
          new Call(
              call.path("id").asText("call_" + serial + calls),
              call.at("/function/name").asText(),
              arguments.isObject() ? arguments : Fields.object()));
      calls++;
    }
    if (piece.path("done").asBoolean()) {
      ended = true;
      whole =
          onEnd(
              piece.path("done_reason").asText().equals("length"),
              piece.path("prompt_eval_count").asLong(),
              piece.path("eval_count").asLong());
    }
  }

  private byte[] takeEvents() {
    byte[] bytes = events.toString().getBytes(StandardCharsets.UTF_8);
    events.setLength(0);
    return bytes;
  }

  @Override
  public final String mediaType() {
    return streams ? "text/event-stream" : "application/json";
  }

  @Override
  public final byte[] convertError(byte[] body) {
    return body; // The sender converts the errors that it does not handle.
  }
}
