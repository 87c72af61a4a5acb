// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.translate;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A chat of OpenAI's or Anthropic's API, rewritten for Ollama's own API. The model gets the same
 * prompt and options as from Ollama's own routes for those APIs.
 *
 * <p>Parts that are unknown or malformed make the result inexact. They are kept as text, so that it
 * still shows whether the chat fits a context.
 */
final class OwnChat {
  private static final Set<String> EFFORTS = Set.of("low", "medium", "high", "max");

  /** The fields besides {@code options} and {@code stream}. */
  final ObjectNode body = Fields.object();

  final ObjectNode options = Fields.object();
  private final ArrayNode messages = body.arrayNode();
  private final JsonNode asked;
  private boolean exact = true;

  /**
   * Rewrites a request for one of the {@link OllamaRequest#FOREIGN} paths.
   *
   * @param thinks whether the model can think
   */
  OwnChat(String path, JsonNode asked, boolean thinks) {
    this.asked = asked;
    copy("model", body, "model");
    copy("temperature", options, "temperature");
    copy("top_p", options, "top_p");
    switch (path) {
      case "/v1/completions" -> readCompletion();
      case "/v1/messages" -> readMessages(thinks);
      case "/v1/responses" -> readResponse();
      default -> readChat();
    }
    if (!body.has("prompt")) {
      body.set("messages", messages);
      exact &= !messages.isEmpty();
    }
  }

  boolean isExact() {
    return exact;
  }

  private void readCompletion() {
    readSampling();
    body.put("prompt", text(asked.path("prompt")));
    copy("suffix", body, "suffix");
    // This route overrides the model's penalties even if the client sets none.
    options.putIfAbsent("frequency_penalty", options.numberNode(0));
    options.putIfAbsent("presence_penalty", options.numberNode(0));
    if (asked.path("logprobs").asInt() > 0) {
      body.put("logprobs", true).set("top_logprobs", asked.path("logprobs"));
    }
  }

  private void readSampling() {
    options.putIfAbsent("temperature", options.numberNode(1));
    options.putIfAbsent("top_p", options.numberNode(1));
    copy("max_completion_tokens", options, "num_predict");
    copy("max_tokens", options, "num_predict");
    for (String name : List.of("seed", "stop", "frequency_penalty", "presence_penalty")) {
      copy(name, options, name);
    }
    if (asked.path("stop").isTextual()) {
      options.putArray("stop").add(asked.path("stop"));
    }
  }

  private void readChat() {
    readSampling();
    for (String name : List.of("tools", "logprobs", "top_logprobs")) {
      copy(name, body, name);
    }
    JsonNode format = asked.path("response_format");
    if (format.path("type").asText().equals("json_object")) {
      body.put("format", "json");
    } else if (format.at("/json_schema/schema").isObject()) {
      body.set("format", format.at("/json_schema/schema"));
    }
    think(asked.at("/reasoning/effort").asText(asked.path("reasoning_effort").asText("")));
    Map<String, String> toolNames = new HashMap<>();
    for (JsonNode given : asked.path("messages")) {
      ObjectNode message = addParts(given.path("role").asText(), given.path("content"));
      putText(message, "thinking", given.path("reasoning"));
      for (JsonNode call : given.path("tool_calls")) {
        JsonNode function = call.path("function");
        addCall(message, call.path("id"), function.path("name"), function.path("arguments"));
        toolNames.put(call.path("id").asText(), function.path("name").asText());
      }
      if (given.hasNonNull("tool_call_id")) {
        String id = given.path("tool_call_id").asText();
        message.put("tool_call_id", id);
        message.put("tool_name", given.path("name").asText(toolNames.getOrDefault(id, "")));
      }
    }
  }

  /** Adds a message for each part of a content, and returns the last one. */
  private ObjectNode addParts(String role, JsonNode content) {
    if (!content.isArray() || content.isEmpty()) {
      return add(role, content);
    }
    ObjectNode last = body;
    for (JsonNode part : content) {
      last = add(role, body.arrayNode().add(part));
    }
    return last;
  }

  private void readMessages(boolean thinks) {
    copy("max_tokens", options, "num_predict");
    copy("top_k", options, "top_k");
    copy("stop_sequences", options, "stop");
    // Ollama lets agents that always ask for thinking use a model without it.
    if (thinks) {
      switch (asked.at("/thinking/type").asText()) {
        case "enabled" -> body.put("think", true);
        case "disabled" -> body.put("think", false);
        default -> think(asked.at("/output_config/effort").asText("").replace("xhigh", "high"));
      }
    }
    for (JsonNode tool : asked.path("tools")) {
      addTool(tool, "custom", "input_schema");
    }
    addSystem(asked.path("system"));
    for (JsonNode given : asked.path("messages")) {
      String role = given.path("role").asText();
      if (given.path("content").isArray()) {
        addBlocks(role, given.path("content"));
      } else {
        add(role, given.path("content"));
      }
    }
  }

  /** Adds a message of Anthropic's API, after a message for each result of a tool in it. */
  private void addBlocks(String role, JsonNode blocks) {
    ObjectNode message = Fields.object().put("role", role);
    ArrayNode parts = body.arrayNode();
    for (JsonNode block : blocks) {
      switch (block.path("type").asText()) {
        case "tool_use" ->
            addCall(message, block.path("id"), block.path("name"), block.path("input"));
        case "tool_result" ->
            putText(add("tool", block.path("content")), "tool_call_id", block.path("tool_use_id"));
        case "thinking" -> putText(message, "thinking", block.path("thinking"));
        case "redacted_thinking" -> {} // Only the service that wrote it can read it.
        default -> parts.add(block);
      }
    }
    if (message.size() > 1 || !parts.isEmpty()) {
      add(role, parts).setAll(message);
    }
  }

  private void readResponse() {
    options.putIfAbsent("temperature", options.numberNode(1));
    copy("max_output_tokens", options, "num_predict");
    think(asked.at("/reasoning/effort").asText(""));
    if (asked.at("/text/format/schema").isObject()) {
      body.set("format", asked.at("/text/format/schema"));
    }
    for (JsonNode tool : asked.path("tools")) {
      addTool(tool, "function", "parameters");
    }
    addSystem(asked.path("instructions"));
    if (asked.path("input").isTextual()) {
      add("user", asked.path("input"));
    }
    // A reasoning item belongs to the assistant's next message or call.
    JsonNode thinking = MissingNode.getInstance();
    for (JsonNode item : asked.path("input")) {
      if (item.path("type").asText().equals("reasoning")) {
        thinking = item.path("encrypted_content");
      } else {
        ObjectNode message = addItem(item);
        if (message.path("role").asText().equals("assistant")) {
          putText(message, "thinking", thinking);
          thinking = MissingNode.getInstance();
        }
      }
    }
    if (thinking.isTextual()) {
      putText(add("assistant", MissingNode.getInstance()), "thinking", thinking);
    }
  }

  /** Adds an input item of the Responses API, and returns the message that has it. */
  private ObjectNode addItem(JsonNode item) {
    return switch (item.path("type").asText("message")) {
      case "message" -> add(item.path("role").asText(), item.path("content"));
      case "function_call" -> {
        ObjectNode caller =
            messages.path(messages.size() - 1) instanceof ObjectNode last
                    && last.path("role").asText().equals("assistant")
                ? last
                : add("assistant", MissingNode.getInstance());
        addCall(caller, item.path("call_id"), item.path("name"), item.path("arguments"));
        yield caller;
      }
      case "function_call_output" ->
          add("tool", item.path("output")).put("tool_call_id", item.path("call_id").asText());
      default -> add("user", item);
    };
  }

  private void addSystem(JsonNode content) {
    if (!content.isEmpty() || !content.asText("").isEmpty()) {
      add("system", content);
    }
  }

  /** Adds a message whose content is a text, or a list of texts and images of any of the APIs. */
  private ObjectNode add(String role, JsonNode content) {
    ObjectNode message = messages.addObject().put("role", role);
    if (!content.isArray()) {
      return message.put("content", text(content));
    }
    StringBuilder joined = new StringBuilder();
    for (JsonNode part : content) {
      switch (part.path("type").asText()) {
        case "text", "input_text", "output_text" -> joined.append(text(part.path("text")));
        case "image_url", "input_image" ->
            addImage(message, part.at("/image_url/url").asText(part.path("image_url").asText()));
        case "image" -> addImage(message, part.at("/source/data").asText());
        case "input_audio" -> addImage(message, part.at("/input_audio/data").asText());
        default -> joined.append(text(part));
      }
    }
    return message.put("content", joined.toString());
  }

  /** Adds a file in Base64, which may be in a data URL. Ollama fetches no other URLs. */
  private void addImage(ObjectNode message, String file) {
    String data = file.startsWith("data:") ? file.substring(file.indexOf(',') + 1) : file;
    if (data.isEmpty() || data.contains(":")) {
      exact = false;
    } else {
      message.withArrayProperty("images").add(data);
    }
  }

  private void addCall(ObjectNode message, JsonNode id, JsonNode name, JsonNode arguments) {
    ObjectNode call = message.withArrayProperty("tool_calls").addObject().put("id", id.asText());
    JsonNode parsed = arguments.isTextual() ? Fields.parse(arguments.asText()) : arguments;
    exact &= parsed.isObject();
    call.putObject("function")
        .put("name", name.asText())
        .set("arguments", parsed.isObject() ? parsed : Fields.object().put("", text(arguments)));
  }

  private void addTool(JsonNode tool, String ordinaryType, String schemaField) {
    ObjectNode added = body.withArrayProperty("tools").addObject().put("type", "function");
    ObjectNode function = added.putObject("function").put("name", tool.path("name").asText());
    if (!tool.path("type").asText(ordinaryType).equals(ordinaryType)) {
      function.put("description", text(tool));
      return;
    }
    putText(function, "description", tool.path("description"));
    if (tool.path(schemaField).isObject()) {
      function.set("parameters", tool.path(schemaField));
    }
  }

  private void think(String effort) {
    if (effort.equals("none")) {
      body.put("think", false);
    } else if (EFFORTS.contains(effort)) {
      body.put("think", effort);
    } else {
      exact &= effort.isEmpty();
    }
  }

  /** Returns a string's text. Any other value is unexpected here, and is kept as JSON. */
  private String text(JsonNode value) {
    if (value.isTextual() || value.isNull() || value.isMissingNode()) {
      return value.asText("");
    }
    exact = false;
    return value.toString();
  }

  private static void putText(ObjectNode to, String name, JsonNode value) {
    if (value.isTextual()) {
      to.set(name, value);
    }
  }

  private void copy(String name, ObjectNode to, String ownName) {
    if (asked.hasNonNull(name)) {
      to.set(ownName, asked.path(name));
    }
  }
}
