// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.continuation;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.serving.api.continuation.TextApi;
import io.rhizome.node.serving.api.continuation.TextEvent;
import io.rhizome.node.serving.response.EventSplitter;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Turns the next engine's stream into the rest of the client's: with the first engine's id, without
 * a second opening, and with the usage of the whole answer. Not thread-safe.
 *
 * <p>If the engine gets the text without its last white space, it must first write exactly that
 * white space, or its words would follow another text than the client's. A stop string may begin in
 * the old text, where the engine does not look for it. So the first new text is held back until
 * that is ruled out.
 */
final class Seam {
  private final Prefill prefill;
  private final TextApi api;
  private final long oldTokens;
  private final @Nullable Ending ending;
  private final EventSplitter events;
  private final StringBuilder out = new StringBuilder();
  private final StringBuilder newText = new StringBuilder();

  /** The stop strings that have begun in the old text, by the text that would complete them. */
  private final Map<String, String> begunStops = new LinkedHashMap<>();

  /** The white space that the client has, and that the engine has yet to repeat. */
  private String sentSpace;

  private boolean spaceDiffers;
  private int openings;
  private boolean blockClosed;
  private @Nullable String crossedStop;

  /**
   * The end of an answer whose text is whole. The engine then only counts the prompt.
   *
   * @param stop the stop string that ended it; null if its token limit did
   */
  record Ending(@Nullable String stop) {}

  /**
   * Creates the seam for one answer of the engine.
   *
   * @param given the text that the engine gets
   * @param oldTokens the tokens of that text
   * @param ending null if text is still missing
   */
  Seam(Prefill prefill, String given, long oldTokens, @Nullable Ending ending) {
    this.prefill = prefill;
    this.api = prefill.asked;
    this.oldTokens = oldTokens;
    this.ending = ending;
    this.events = new EventSplitter(api.isOllama());
    String old = prefill.progress.text();
    this.sentSpace = old.substring(given.length());
    for (String stop : ending == null ? prefill.stops() : List.<String>of()) {
      for (int split = 1; split < stop.length(); split++) {
        if (old.endsWith(stop.substring(0, split))) {
          begunStops.put(stop.substring(split), stop);
        }
      }
    }
  }

  /**
   * Returns whether the engine chose other white space than the client has. No text passes then.
   */
  boolean spaceDiffers() {
    return spaceDiffers;
  }

  /** The stop string that the new text has completed, if any. No bytes have passed then. */
  Optional<String> crossedStop() {
    return Optional.ofNullable(crossedStop);
  }

  /**
   * Takes the engine's next bytes, and returns the client's; possibly none.
   *
   * @throws IOException if the engine goes on with something else than plain text
   */
  byte[] pass(byte[] chunk) throws IOException {
    byte[] whole = events.split(chunk);
    if (events.inEvent()) {
      throw new IOException("an event is too long");
    }
    for (TextEvent event : TextEvent.readAll(prefill.sent, whole)) {
      add(event);
    }
    if (spaceDiffers || crossedStop != null || !begunStops.isEmpty()) {
      return new byte[0];
    }
    byte[] ready = out.toString().getBytes(UTF_8);
    out.setLength(0);
    return ready;
  }

  private void add(TextEvent event) throws IOException {
    switch (event.role()) {
      case FILLER -> {}
      case OPENING -> out.append(++openings > prefill.progress.openings() ? event.raw() : "");
      case TEXT -> addText(event);
      case CLOSING, LAST -> addClosing(event);
      case ERROR, ABORT -> {
        sentSpace = "";
        begunStops.clear();
        out.append(event.raw());
      }
      case OTHER -> {
        // Before any text, the engine simply answers the client's own request.
        if (!prefill.progress.text().isEmpty() || prefill.sent != api) {
          throw new IOException("it went on with something else than plain text");
        }
        prefill.progress.identify(event.json());
        out.append(TextEvent.write(api, event.json()));
      }
    }
  }

  private void addText(TextEvent event) {
    String text = fit(event.text());
    if (!text.isEmpty() || prefill.progress.openings() == 0) {
      out.append(TextEvent.write(api, rewrite(event, text)));
    }
  }

  /** Returns the part of the engine's text that the client gets. */
  private String fit(String text) {
    if (ending != null) {
      return "";
    }
    int repeated = Math.min(text.length(), sentSpace.length());
    spaceDiffers |= !text.regionMatches(0, sentSpace, 0, repeated);
    if (spaceDiffers) {
      return "";
    }
    sentSpace = sentSpace.substring(repeated);
    String fresh = text.substring(repeated);
    if (!begunStops.isEmpty() && crossedStop == null) {
      String all = newText.append(fresh).toString();
      begunStops.forEach((rest, stop) -> crossedStop = all.startsWith(rest) ? stop : crossedStop);
      begunStops.keySet().removeIf(rest -> !rest.startsWith(all));
    }
    return fresh;
  }

  private ObjectNode rewrite(TextEvent event, String text) {
    ObjectNode json = event.json();
    prefill.progress.identify(json);
    if (prefill.sent != api) {
      // The engine was asked for a chat in place of a completion.
      json.remove("message");
      if (json.at("/choices/0") instanceof ObjectNode choice) {
        choice.remove("delta");
      }
      if (json.has("object")) {
        json.put("object", "text_completion");
      }
    }
    if (api.textParent(json) instanceof ObjectNode parent) {
      if (prefill.sent != api || parent.hasNonNull(api.textField())) {
        parent.put(api.textField(), text);
      }
      if (api == TextApi.CHAT && prefill.progress.openings() > 0) {
        parent.remove("role");
      }
    }
    // These numbers of llama.cpp would describe only the rest of the answer.
    json.remove("timings");
    return json;
  }

  private void addClosing(TextEvent event) {
    String text = fit(event.text());
    // An end before the client's white space is the end of another text.
    spaceDiffers |= ending == null && !sentSpace.isEmpty();
    begunStops.clear();
    if (event.json().isEmpty()) {
      out.append(event.raw());
      return;
    }
    ObjectNode json = rewrite(event, text);
    switch (api) {
      case CHAT, COMPLETION -> closeOpenAi(json);
      case MESSAGES -> closeAnthropic(json);
      case OLLAMA_CHAT, OLLAMA_GENERATE -> closeOllama(json);
    }
    out.append(TextEvent.write(api, json));
  }

  private void closeOpenAi(ObjectNode json) {
    if (ending != null && json.at("/choices/0") instanceof ObjectNode choice) {
      choice.put("finish_reason", ending.stop() == null ? "length" : "stop");
    }
    if (json.path("usage") instanceof ObjectNode usage
        && usage.path("prompt_tokens").asLong() > 0) {
      moveOldTokens(usage, "prompt_tokens", "completion_tokens");
      long prompt = usage.path("prompt_tokens").asLong();
      usage.put("total_tokens", prompt + usage.path("completion_tokens").asLong());
      if (usage.path("prompt_tokens_details") instanceof ObjectNode details
          && details.path("cached_tokens").asLong() > prompt) {
        details.put("cached_tokens", prompt);
      }
    }
  }

  private void closeAnthropic(ObjectNode json) {
    String type = json.path("type").asText();
    blockClosed |= type.equals("content_block_stop");
    if (!type.equals("message_delta")) {
      return;
    }
    if (!blockClosed && prefill.progress.openings() == 2) {
      // The engine had nothing to add, and so opened no block of its own.
      ObjectNode stop = json.objectNode().put("type", "content_block_stop").put("index", 0);
      out.append(TextEvent.write(api, stop));
    }
    if (ending != null && json.path("delta") instanceof ObjectNode delta) {
      delta.put("stop_reason", ending.stop() == null ? "max_tokens" : "stop_sequence");
      delta.put("stop_sequence", ending.stop());
    }
    if (json.path("usage") instanceof ObjectNode usage) {
      moveOldTokens(usage, "input_tokens", "output_tokens");
    }
  }

  private void closeOllama(ObjectNode json) {
    if (ending != null) {
      json.put("done_reason", ending.stop() == null ? "length" : "stop");
    }
    long newTokens = json.path("eval_count").asLong();
    moveOldTokens(json, "prompt_eval_count", "eval_count");
    if (newTokens > 0 && json.has("eval_duration")) {
      // Clients divide the count by the duration.
      long tokenNanos = json.path("eval_duration").asLong() / newTokens;
      json.put("eval_duration", Math.max(1, tokenNanos * json.path("eval_count").asLong()));
    }
  }

  /** The engine counts the old text as input, but for the client it is output. */
  private void moveOldTokens(ObjectNode usage, String input, String output) {
    if (usage.hasNonNull(input)) {
      usage.put(input, Math.max(0, usage.path(input).asLong() - oldTokens));
    }
    usage.put(output, oldTokens + (ending == null ? usage.path(output).asLong() : 0));
  }
}
