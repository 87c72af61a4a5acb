// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.translate;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.text.Excerpt;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Converts generated text to the answer of {@code /api/chat} or {@code /api/generate}. Text passes
 * as it comes. Tool calls are collected until the end, because Ollama sends them whole.
 */
final class TextResponse implements ResponseFormat {
  /** Bounds the collected tool calls. Each fragment of a call counts at least one character. */
  private static final int MAX_CALL_CHARACTERS = 4 << 20;

  private static final int MAX_CALLS = 1024;
  private static final long NANOS_PER_MILLI = 1_000_000;

  private final String model;
  private final boolean chat;
  private final boolean stream;
  private final boolean showsThinking;
  private final InstantSource clock;
  private final Instant start;
  private final SortedMap<Integer, Call> calls = new TreeMap<>();
  private long callCharacters;
  private @Nullable Instant firstEvent;
  private JsonNode usage = MissingNode.getInstance();
  private JsonNode timings = MissingNode.getInstance();

  /** Empty until the engine has ended its answer. */
  private String doneReason = "";

  private boolean failed;

  private static final class Call {
    String id = "";
    String name = "";
    final StringBuilder arguments = new StringBuilder();
  }

  /** Prepares the answer to a request of Ollama's API. */
  TextResponse(JsonNode asked, boolean chat, InstantSource clock) {
    this.model = asked.path("model").asText();
    this.chat = chat;
    this.stream = asked.path("stream").asBoolean(true);
    this.showsThinking = asked.path("think").asBoolean(true);
    this.clock = clock;
    this.start = clock.instant();
  }

  /** Returns the answer to a request without a prompt, which asks to load the model. */
  byte[] loaded() {
    return Fields.bytes(piece("", "").put("done", true).put("done_reason", "load"));
  }

  @Override
  public String mediaType() {
    return stream ? "application/x-ndjson" : ResponseFormat.super.mediaType();
  }

  @Override
  public byte[] convert(byte[] body) throws IOException {
    JsonNode answer = Fields.JSON.readTree(body);
    if (!answer.at("/choices/0").isObject() && !answer.has("content")) {
      throw new IOException(OllamaErrors.message(answer, "it has no choices"));
    }
    ObjectNode piece = read(answer);
    return lines(withTotals(withCalls(piece)));
  }

  @Override
  public byte[] convertEvent(String data) throws IOException {
    if (failed) {
      return lines();
    }
    if (data.equals("[DONE]")) {
      doneReason = doneReason.isEmpty() ? "stop" : doneReason;
      return lines();
    }
    JsonNode event = Fields.JSON.readTree(data);
    if (event.hasNonNull("error") || event.path("object").asText().equals("error")) {
      failed = true;
      return lines(Fields.object().put("error", OllamaErrors.message(event, data)));
    }
    firstEvent = firstEvent == null ? clock.instant() : firstEvent;
    ObjectNode piece = read(event);
    JsonNode texts = chat ? piece.path("message") : piece;
    boolean empty = texts.path(chat ? "content" : "response").asText().isEmpty();
    return empty && !texts.has("thinking") && !piece.has("logprobs") ? lines() : lines(piece);
  }

  @Override
  public byte[] endStream() throws IOException {
    if (failed) {
      return lines();
    }
    if (doneReason.isEmpty()) {
      throw new IOException("it ends too early");
    }
    ObjectNode last = withTotals(piece("", ""));
    return calls.isEmpty() ? lines(last) : lines(withCalls(piece("", "")), last);
  }

  /** Reads an answer or event of a chat, a completion, or llama.cpp's {@code /infill}. */
  private ObjectNode read(JsonNode answer) throws IOException {
    JsonNode choice = answer.at("/choices/0");
    JsonNode message = choice.hasNonNull("delta") ? choice.path("delta") : choice.path("message");
    usage = answer.hasNonNull("usage") ? answer.path("usage") : usage;
    timings = answer.hasNonNull("timings") ? answer.path("timings") : timings;
    String reason =
        text(choice.path("finish_reason"), answer.path("stop_type")).replace("none", "");
    if (reason.equals("abort") || reason.equals("error")) {
      throw new IOException("the engine aborted it");
    }
    if (!reason.isEmpty()) {
      doneReason =
          switch (reason) {
            case "length", "limit", "model_length" -> "length";
            // The model did not end these answers, and Ollama has no word for that.
            case "content_filter", "repetition" -> reason;
            default -> "stop";
          };
    }
    if (answer.has("tokens_evaluated")) {
      usage =
          Fields.object()
              .put("prompt_tokens", answer.path("tokens_evaluated").asLong())
              .put("completion_tokens", answer.path("tokens_predicted").asLong());
    }
    for (JsonNode fragment : message.path("tool_calls")) {
      collect(fragment, choice.hasNonNull("delta"));
    }
    ObjectNode piece =
        piece(
            text(
                message.path("content"),
                message.path("refusal"),
                choice.path("text"),
                answer.path("content")),
            text(message.path("reasoning_content"), message.path("reasoning")));
    JsonNode logprobs = choice.at("/logprobs/content");
    return logprobs.isEmpty() ? piece : piece.set("logprobs", logprobs);
  }

  /** Returns the first of these that is a string with some text. */
  private static String text(JsonNode... candidates) {
    for (JsonNode candidate : candidates) {
      if (candidate.isTextual() && !candidate.asText().isEmpty()) {
        return candidate.asText();
      }
    }
    return "";
  }

  private void collect(JsonNode fragment, boolean streamed) throws IOException {
    String name = text(fragment.at("/function/name"));
    // Some servers give no index. A name then begins the next call.
    int next = name.isEmpty() && !calls.isEmpty() ? calls.lastKey() : calls.size();
    Call call =
        calls.computeIfAbsent(
            streamed ? fragment.path("index").asInt(next) : next, index -> new Call());
    JsonNode arguments = fragment.at("/function/arguments");
    String more = arguments.isObject() ? arguments.toString() : text(arguments);
    String id = text(fragment.path("id"));
    callCharacters += 1L + more.length() + name.length() + id.length();
    if (callCharacters > MAX_CALL_CHARACTERS || calls.size() > MAX_CALLS) {
      throw new IOException("its tool calls are too many or too long");
    }
    call.id = call.id.isEmpty() ? id : call.id;
    call.name = call.name.isEmpty() ? name : call.name;
    call.arguments.append(more);
  }

  private ObjectNode piece(String text, String thinking) {
    ObjectNode piece =
        Fields.object().put("model", model).put("created_at", clock.instant().toString());
    ObjectNode texts = chat ? piece.putObject("message").put("role", "assistant") : piece;
    texts.put(chat ? "content" : "response", text);
    if (showsThinking && !thinking.isEmpty()) {
      texts.put("thinking", thinking);
    }
    return piece.put("done", false);
  }

  private ObjectNode withCalls(ObjectNode piece) throws IOException {
    ArrayNode all = piece.arrayNode();
    for (Call call : calls.values()) {
      JsonNode arguments = arguments(call);
      if (arguments.isObject()) {
        ObjectNode function = piece.objectNode().put("index", all.size()).put("name", call.name);
        all.addObject().put("id", call.id).set("function", function.set("arguments", arguments));
      } else if (!doneReason.equals("length")) {
        // A call that the token limit cut off is left out, as Ollama does.
        throw new IOException(
            "the arguments for tool %s are not a JSON object: %s"
                .formatted(Excerpt.of(call.name), Excerpt.of(call.arguments.toString())));
      }
    }
    if (chat && !all.isEmpty()) {
      piece.withObjectProperty("message").set("tool_calls", all);
    }
    return piece;
  }

  private static JsonNode arguments(Call call) {
    String text = call.arguments.toString();
    try {
      return text.isBlank() ? Fields.object() : Fields.JSON.readTree(text);
    } catch (JsonProcessingException e) {
      return MissingNode.getInstance();
    }
  }

  /** Makes a piece the last one. Counts that the engine did not report stay absent. */
  private ObjectNode withTotals(ObjectNode piece) {
    Instant end = clock.instant();
    Instant first = firstEvent == null ? start : firstEvent;
    piece
        .put("done", true)
        .put("done_reason", doneReason.isEmpty() ? "stop" : doneReason)
        .put("total_duration", nanos(start, end))
        .put("load_duration", 0)
        .put("prompt_eval_duration", reportedNanos("prompt_ms", nanos(start, first)))
        .put("eval_duration", reportedNanos("predicted_ms", nanos(first, end)));
    if (usage.hasNonNull("prompt_tokens")) {
      piece.put("prompt_eval_count", usage.path("prompt_tokens").asLong());
    }
    if (usage.hasNonNull("completion_tokens")) {
      piece.put("eval_count", usage.path("completion_tokens").asLong());
    }
    return piece;
  }

  private long reportedNanos(String name, long measured) {
    return timings.has(name) ? (long) (timings.path(name).asDouble() * NANOS_PER_MILLI) : measured;
  }

  /** Returns at least 1, because clients divide by durations. */
  private static long nanos(Instant from, Instant to) {
    return Math.max(1, Duration.between(from, to).toNanos());
  }

  private static byte[] lines(JsonNode... pieces) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (JsonNode piece : pieces) {
      out.writeBytes(Fields.bytes(piece));
      out.write('\n');
    }
    return out.toByteArray();
  }
}
