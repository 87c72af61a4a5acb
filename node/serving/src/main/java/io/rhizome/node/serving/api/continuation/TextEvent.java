// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.continuation;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.serving.engine.JsonRequestBody;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;

/**
 * One whole event of a stream of text.
 *
 * @param raw the event as it came, with its line ends
 * @param json its object; empty if it has none
 */
public record TextEvent(TextApi api, Role role, String raw, ObjectNode json) {
  private static final ObjectMapper JSON = new ObjectMapper(JsonRequestBody.JSON.copy());
  private static final String DATA = "data:";

  /** The members beside the text that say nothing about the answer. */
  private static final Set<String> NEUTRAL =
      Set.of(
          ("role type index finish_reason stop_reason matched_stop"
                  + " model created_at done remote_model remote_host")
              .split(" "));

  /** The part that an event has in its stream. */
  public enum Role {
    /** A comment, a ping or an empty line. */
    FILLER,
    /** It opens Anthropic's message, or its block of text. */
    OPENING,
    /** It has plain text, possibly none. */
    TEXT,
    /** It has something else, such as reasoning or a tool call, or cannot be read. */
    OTHER,
    /** It ends the text, or gives the usage. Only the last event completes the answer. */
    CLOSING,
    /** It completes the answer. */
    LAST,
    /** It is the engine's own error. */
    ERROR,
    /** It looks like a closing event, but says that the engine gave up. */
    ABORT
  }

  /** Reads whole events. A last one may lack its line ends. */
  public static List<TextEvent> readAll(TextApi api, byte[] events) {
    String text = new String(events, UTF_8);
    List<TextEvent> all = new ArrayList<>();
    int start = 0;
    for (int end = text.indexOf('\n') + 1; end > 0; end = text.indexOf('\n', end) + 1) {
      if (api.isOllama()
          || text.startsWith("\n\n", end - 2)
          || text.startsWith("\n\r\n", end - 3)) {
        all.add(read(api, text.substring(start, end)));
        start = end;
      }
    }
    if (start < text.length()) {
      all.add(read(api, text.substring(start)));
    }
    return all;
  }

  private static TextEvent read(TextApi api, String raw) {
    String data = api.isOllama() ? raw.strip() : data(raw);
    if (data.isEmpty() || data.equals("[DONE]")) {
      return new TextEvent(
          api, data.isEmpty() ? Role.FILLER : Role.LAST, raw, JSON.createObjectNode());
    }
    return parse(data) instanceof ObjectNode json
        ? new TextEvent(api, role(api, json), raw, json)
        : new TextEvent(api, Role.OTHER, raw, JSON.createObjectNode());
  }

  /** Joins the data lines of a server-sent event. */
  private static String data(String raw) {
    StringJoiner data = new StringJoiner("\n");
    for (String line : raw.replace('\r', '\n').split("\n", -1)) {
      if (line.startsWith(DATA)) {
        data.add(line.substring(DATA.length()).strip());
      }
    }
    return data.toString();
  }

  private static JsonNode parse(String data) {
    try {
      return JSON.readTree(data);
    } catch (JsonProcessingException e) {
      return JSON.missingNode();
    }
  }

  private static Role role(TextApi api, JsonNode json) {
    if (json.hasNonNull("error") || json.path("object").asText().equals("error")) {
      return Role.ERROR;
    }
    return switch (api) {
      case CHAT, COMPLETION -> openAiRole(api, json);
      case MESSAGES -> anthropicRole(json);
      case OLLAMA_CHAT, OLLAMA_GENERATE ->
          json.path("done").asBoolean() ? Role.LAST : textRole(api, json);
    };
  }

  private static Role openAiRole(TextApi api, JsonNode json) {
    return switch (json.path("choices").path(0).path("finish_reason").asText("")) {
      case "abort", "error" -> Role.ABORT;
      case "" ->
          json.path("choices").isEmpty() && json.hasNonNull("usage")
              ? Role.CLOSING
              : textRole(api, json);
      default -> Role.CLOSING;
    };
  }

  private static Role anthropicRole(JsonNode json) {
    boolean firstBlock = json.path("index").asInt() == 0;
    return switch (json.path("type").asText()) {
      case "ping" -> Role.FILLER;
      case "message_start" -> Role.OPENING;
      case "content_block_start" ->
          firstBlock && json.at("/content_block/type").asText().equals("text")
              ? Role.OPENING
              : Role.OTHER;
      case "content_block_delta" -> firstBlock ? textRole(TextApi.MESSAGES, json) : Role.OTHER;
      case "content_block_stop", "message_delta" -> Role.CLOSING;
      case "message_stop" -> Role.LAST;
      default -> Role.OTHER;
    };
  }

  private static Role textRole(TextApi api, JsonNode json) {
    for (Map.Entry<String, JsonNode> member : api.textParent(json).properties()) {
      boolean plain =
          member.getKey().equals(api.textField())
              ? !member.getValue().isContainerNode()
              : NEUTRAL.contains(member.getKey()) || isUnset(member.getValue());
      if (!plain) {
        return Role.OTHER;
      }
    }
    return Role.TEXT;
  }

  private static boolean isUnset(JsonNode value) {
    return value.isContainerNode() ? value.isEmpty() : value.asText("").isEmpty();
  }

  /** The text that the event adds to the answer. */
  public String text() {
    return api.textParent(json).path(api.textField()).asText("");
  }

  /** Returns an event with that object. */
  public static String write(TextApi api, JsonNode json) {
    if (api.isOllama()) {
      return json + "\n";
    }
    String name = api == TextApi.MESSAGES ? "event: " + json.path("type").asText() + "\n" : "";
    return name + "data: " + json + "\n\n";
  }
}
