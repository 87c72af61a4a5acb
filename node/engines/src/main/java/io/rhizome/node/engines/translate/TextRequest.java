// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.translate;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.text.Excerpt;
import java.util.List;

/**
 * A request of {@code /api/chat} or {@code /api/generate} in OpenAI's form. Only known fields are
 * copied, so an option cannot become a field that a tenant may not set.
 *
 * @param path the engine's path for it
 */
record TextRequest(String path, ObjectNode body) {
  private static final String CHAT = "/v1/chat/completions";

  /** Ollama's default for {@code repeat_last_n}, which many clients send with each request. */
  private static final int DEFAULT_PENALTY_WINDOW = 64;

  private static final List<String> PENALTIES =
      List.of("repeat_penalty", "repetition_penalty", "presence_penalty", "frequency_penalty");

  /** The options that keep their names. OpenAI's own service lacks the last two. */
  private static final List<String> COMMON_OPTIONS =
      List.of("temperature", "top_p", "presence_penalty", "frequency_penalty", "top_k", "min_p");

  private static final List<String> LLAMA_CPP_OPTIONS =
      List.of("typical_p", "repeat_last_n", "mirostat", "mirostat_tau", "mirostat_eta");

  static TextRequest ofChat(JsonNode asked, Dialect dialect) throws MalformedException {
    ChatMessages messages = new ChatMessages();
    for (JsonNode message : Fields.array(asked, "messages")) {
      messages.add(message);
    }
    TextRequest request = chat(asked, messages, dialect);
    request.leaveLastTurnOpen(asked, dialect);
    JsonNode tools = Fields.array(asked, "tools");
    for (JsonNode tool : tools) {
      if (tool instanceof ObjectNode fields && fields.path("type").asText("").isEmpty()) {
        fields.put("type", "function");
      }
    }
    if (!tools.isEmpty()) {
      request.body.set("tools", tools);
    }
    return request;
  }

  boolean isChat() {
    return path.equals(CHAT);
  }

  /** Ollama continues a last message of the assistant, and so do llama.cpp and LM Studio. */
  private void leaveLastTurnOpen(JsonNode asked, Dialect dialect) throws MalformedException {
    ArrayNode messages = body.withArrayProperty("messages");
    JsonNode last = messages.path(messages.size() - 1);
    if (!last.path("role").asText().equals("assistant")) {
      return;
    }
    if (last.has("tool_calls")
        || last.has("reasoning_content")
        || !last.path("content").isTextual()) {
      throw new MalformedException(
          "field 'messages' ends with tool calls, thinking or images of the assistant, which only Ollama continues; add the next message");
    }
    if (last.path("content").asText().isEmpty()) {
      messages.remove(messages.size() - 1);
    } else if (dialect.isLikeVllm()) {
      Translator.askToContinue(body);
    } else if (dialect == Dialect.OPENAI && !Fields.flag(asked, Translator.CONTINUE, false)) {
      throw new MalformedException(
          "field 'messages' ends with the assistant's, which this engine may not continue; if it does, add \"%s\": true"
              .formatted(Translator.CONTINUE));
    }
  }

  private static MalformedException unsupported(String field, JsonNode value) {
    return new MalformedException(
        "field '%s' is %s, which this engine cannot apply to such a request; remove the field"
            .formatted(field, Excerpt.of(value.toString())));
  }

  static TextRequest ofGenerate(JsonNode asked, Dialect dialect) throws MalformedException {
    if (!Fields.array(asked, "context").isEmpty()) {
      throw new MalformedException(
          "field 'context' works only with Ollama; send the conversation to /api/chat");
    }
    String template = Fields.text(asked, "template");
    if (!template.isEmpty() && !template.matches("\\{\\{-? *\\.Prompt *-?}}")) {
      throw new MalformedException(
          "field 'template' works only with Ollama; fill it in, and send the prompt with \"raw\": true");
    }
    // Ollama puts a suffix only into the model's own template.
    boolean raw = Fields.flag(asked, "raw", false) || !template.isEmpty();
    String suffix = raw ? "" : Fields.text(asked, "suffix");
    if (raw || !suffix.isEmpty()) {
      return completion(asked, suffix, dialect);
    }
    ChatMessages messages = new ChatMessages();
    String system = Fields.text(asked, "system");
    if (!system.isEmpty()) {
      messages.add("system", system, MissingNode.getInstance());
    }
    messages.add("user", Fields.text(asked, "prompt"), Fields.array(asked, "images"));
    return chat(asked, messages, dialect);
  }

  private static TextRequest chat(JsonNode asked, ChatMessages messages, Dialect dialect)
      throws MalformedException {
    TextRequest request = new TextRequest(CHAT, Fields.object());
    request.body.set("messages", messages.converted());
    request.addSettings(asked, dialect);
    request.addThinking(asked.path("think"), dialect);
    if (Fields.flag(asked, "logprobs", false)) {
      request.body.put("logprobs", true);
      request.copyNumber(asked, "top_logprobs", "top_logprobs");
    }
    return request;
  }

  /** Continues a prompt without a chat template. */
  private static TextRequest completion(JsonNode asked, String suffix, Dialect dialect)
      throws MalformedException {
    if (!Fields.array(asked, "images").isEmpty()) {
      throw new MalformedException(
          "field 'images' needs the chat template at this engine; remove 'raw', 'template' and 'suffix'");
    }
    if (Fields.flag(asked, "logprobs", false)) {
      throw unsupported("logprobs", asked.path("logprobs"));
    }
    if (Fields.flag(asked, "raw", false) && !Fields.text(asked, "system").isEmpty()) {
      throw unsupported("system", asked.path("system"));
    }
    if (!suffix.isEmpty() && (dialect == Dialect.SGLANG || dialect == Dialect.LM_STUDIO)) {
      // These may ignore it without an error.
      throw unsupported("suffix", asked.path("suffix"));
    }
    String prompt = Fields.text(asked, "prompt");
    boolean infill = dialect == Dialect.LLAMA_CPP && !suffix.isEmpty();
    ObjectNode body = Fields.object().put(infill ? "input_prefix" : "prompt", prompt);
    if (!suffix.isEmpty()) {
      body.put(infill ? "input_suffix" : "suffix", suffix);
    }
    TextRequest request = new TextRequest(infill ? "/infill" : "/v1/completions", body);
    request.addSettings(asked, dialect);
    return request;
  }

  private void addSettings(JsonNode asked, Dialect dialect) throws MalformedException {
    boolean stream = Fields.flag(asked, "stream", true);
    body.put("stream", stream);
    if (stream) {
      body.putObject("stream_options").put("include_usage", true);
    }
    addOptions(Fields.get(asked, "options", JsonNodeType.OBJECT), dialect);
    addFormat(asked.path("format"), dialect);
  }

  private void addOptions(JsonNode options, Dialect dialect) throws MalformedException {
    for (String name : COMMON_OPTIONS) {
      copyNumber(options, name, name);
    }
    if (dialect == Dialect.SGLANG && body.path("top_k").asInt(1) == 0) {
      body.put("top_k", -1); // SGLang's value for no limit.
    }
    boolean ofLlama = dialect == Dialect.LLAMA_CPP || dialect == Dialect.LM_STUDIO;
    copyNumber(options, "repeat_penalty", ofLlama ? "repeat_penalty" : "repetition_penalty");
    if (dialect == Dialect.LLAMA_CPP) {
      for (String name : LLAMA_CPP_OPTIONS) {
        copyNumber(options, name, name);
      }
      copyNumber(options, "num_keep", "n_keep");
    } else {
      checkSampling(options);
    }
    // Ollama takes negative numbers for no limit and no seed.
    long limit = Fields.get(options, "num_predict", JsonNodeType.NUMBER).asLong();
    if (limit > 0) {
      body.put("max_tokens", limit);
    }
    long seed = Fields.get(options, "seed", JsonNodeType.NUMBER).asLong(-1);
    if (seed >= 0) {
      body.put("seed", seed);
    }
    JsonNode stop = Fields.array(options, "stop");
    if (!stop.isEmpty()) {
      body.set("stop", stop);
    }
  }

  /** Refuses the options that only llama.cpp has, unless they have no effect in Ollama. */
  private void checkSampling(JsonNode options) throws MalformedException {
    if (options.path("typical_p").asDouble(1) < 1) {
      throw unsupported("typical_p", options.path("typical_p"));
    }
    boolean penalized =
        options.path("repeat_penalty").asDouble(1) != 1
            || options.path("presence_penalty").asDouble() != 0
            || options.path("frequency_penalty").asDouble() != 0;
    int window = options.path("repeat_last_n").asInt(DEFAULT_PENALTY_WINDOW);
    if (window == 0) {
      body.remove(PENALTIES);
    } else if (penalized && window > 0 && window != DEFAULT_PENALTY_WINDOW) {
      throw unsupported("repeat_last_n", options.path("repeat_last_n"));
    }
  }

  private void copyNumber(JsonNode from, String name, String engineName) throws MalformedException {
    JsonNode number = Fields.get(from, name, JsonNodeType.NUMBER);
    if (!number.isMissingNode()) {
      body.set(engineName, number);
    }
  }

  private void addFormat(JsonNode format, Dialect dialect) throws MalformedException {
    if (!format.isContainerNode() && format.asText("").isEmpty()) {
      return;
    }
    if (!format.isObject() && !format.asText().equals("json")) {
      throw new MalformedException(
          "field 'format' must be \"json\" or a JSON schema, not " + Excerpt.of(format.toString()));
    }
    JsonNode schema = format.isObject() ? format : Fields.object().put("type", "object");
    if (dialect == Dialect.LLAMA_CPP && !isChat()) {
      body.set("json_schema", schema);
    } else if (!isChat() && !dialect.isLikeVllm()) {
      throw unsupported("format", format);
    } else if (format.isObject() || dialect == Dialect.LM_STUDIO || dialect == Dialect.LLAMA_CPP) {
      // LM Studio refuses json_object, and llama.cpp does not enforce it without a schema.
      body.putObject("response_format")
          .put("type", "json_schema")
          .putObject("json_schema")
          .put("name", "response")
          .set("schema", schema);
    } else {
      body.putObject("response_format").put("type", "json_object");
    }
  }

  private void addThinking(JsonNode think, Dialect dialect) throws MalformedException {
    if (think.isMissingNode() || think.isNull()) {
      return;
    }
    if (!think.isBoolean() && !think.asText().matches("low|medium|high|max")) {
      throw new MalformedException(
          "field 'think' must be true, false, \"low\", \"medium\", \"high\" or \"max\", not "
              + Excerpt.of(think.toString()));
    }
    String effort = think.asText().replace("max", "high");
    if (think.isTextual()) {
      body.put("reasoning_effort", effort);
    }
    if (dialect != Dialect.OPENAI && dialect != Dialect.LM_STUDIO) {
      // Qwen's templates read the first name, DeepSeek's the second.
      boolean enabled = think.asBoolean(true);
      ObjectNode template =
          body.putObject("chat_template_kwargs")
              .put("enable_thinking", enabled)
              .put("thinking", enabled);
      if (think.isTextual() && dialect == Dialect.LLAMA_CPP) {
        template.put("reasoning_effort", effort);
      }
    }
  }
}
