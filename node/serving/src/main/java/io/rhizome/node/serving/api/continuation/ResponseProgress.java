// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.continuation;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.CharMatcher;
import java.util.List;

/**
 * What a client has got of an answer. It travels in the client's request, as the member {@value
 * #MEMBER}. Not thread-safe.
 */
public final class ResponseProgress {
  public static final String MEMBER = "rhizome_progress";

  /** The members by which all events of OpenAI's API name their answer. */
  private static final List<String> IDENTITY = List.of("id", "created", "model");

  private static final int MAX_IDENTITY_LENGTH = 512;

  /** What a template may trim. In Python and Go, that includes no-break spaces. */
  private static final CharMatcher SPACE =
      CharMatcher.whitespace().or(CharMatcher.forPredicate(Character::isWhitespace));

  private final StringBuilder text = new StringBuilder();
  private final ObjectNode identity = JsonNodeFactory.instance.objectNode();
  private String weights = "";
  private int textEvents;

  /** The number of the latest {@link #textEvents} that had only white space. */
  private int blankEvents;

  private int openings;

  /** Reads the member. It may come from any client, so no value is trusted to be in range. */
  public static ResponseProgress of(JsonNode member) {
    ResponseProgress progress = new ResponseProgress();
    progress.weights = member.path("weights").asText("");
    progress.text.append(member.path("text").asText(""));
    progress.textEvents = clamp(member.path("text_events"), progress.text.length());
    progress.blankEvents = clamp(member.path("blank_events"), progress.textEvents);
    progress.openings = clamp(member.path("openings"), 2);
    progress.noteIdentity(member);
    return progress;
  }

  private static int clamp(JsonNode number, int most) {
    return Math.max(0, Math.min(most, number.asInt()));
  }

  ObjectNode toJson() {
    return identity
        .deepCopy()
        .put("weights", weights)
        .put("text", text.toString())
        .put("text_events", textEvents)
        .put("blank_events", blankEvents)
        .put("openings", openings);
  }

  void setWeights(String weights) {
    this.weights = weights;
  }

  /** Adds an opening or text that the client has got. */
  void add(TextEvent event) {
    noteIdentity(event.json());
    openings = event.role() == TextEvent.Role.OPENING ? openings + 1 : Math.max(1, openings);
    String more = event.text();
    if (!more.isEmpty()) {
      text.append(more);
      textEvents++;
      blankEvents = SPACE.matchesAllOf(more) ? blankEvents + 1 : 0;
    }
  }

  private void noteIdentity(JsonNode source) {
    for (String name : IDENTITY) {
      JsonNode value = source.path(name);
      if (!identity.has(name)
          && value.isValueNode()
          && value.asText().length() <= MAX_IDENTITY_LENGTH) {
        identity.set(name, value);
      }
    }
  }

  /** The weights of the engine that began the answer. */
  public String weights() {
    return weights;
  }

  public String text() {
    return text.toString();
  }

  int textLength() {
    return text.length();
  }

  /**
   * A text from which an engine goes on.
   *
   * @param events the number of events that had it; an event mostly has one token
   */
  public record Prefix(String text, int events) {}

  public Prefix whole() {
    return new Prefix(text(), textEvents);
  }

  /**
   * Returns the text without its last white space, which many templates trim, and which tokenizers
   * join with the next word.
   */
  public Prefix trimmed() {
    return new Prefix(SPACE.trimTrailingFrom(text), textEvents - blankEvents);
  }

  /** The number of Anthropic's opening events that were sent; in other APIs 1 after any event. */
  public int openings() {
    return openings;
  }

  /** Gives an event of the next engine the id, time and model name of the first engine's. */
  public void identify(ObjectNode event) {
    identity.properties().stream()
        .filter(member -> event.has(member.getKey()))
        .forEach(member -> event.set(member.getKey(), member.getValue()));
  }
}
