// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.translate;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.store.swarm.DownloadStep.Call;
import java.time.Instant;

/** Writes Ollama's own answer as one of Anthropic's {@code /v1/messages}. */
final class MessagesResponse extends OwnResponse {
  private final ObjectNode message = Fields.object();
  private final ArrayNode blocks = message.putArray("content");

  /** The type of the last block; empty once that has been closed. */
  private String open = "";

  MessagesResponse(JsonNode asked, Instant now) {
    super(asked, now);
  }

  @Override
  void onBegin() {
    message
        .put("id", "msg_" + serial)
        .put("type", "message")
        .put("role", "assistant")
        .put("model", asked.path("model").asText());
    // Ollama counts the tokens only at the end.
    message.putObject("usage").put("input_tokens", 0).put("output_tokens", 0);
    emit(event("message_start").set("message", message));
  }

  @Override
  void onThinking(String text) {
    append("thinking", text);
  }

  @Override
  void onText(String text, JsonNode logprobs) {
    append("text", text);
  }

  private void append(String type, String text) {
    if (!open.equals(type)) {
      // Without streaming, the first text is the whole text.
      openBlock(event(type).put(type, streams ? "" : text));
    }
    emit(ofBlock("content_block_delta").set("delta", event(type + "_delta").put(type, text)));
  }

  @Override
  void onCall(Call call) {
    ObjectNode block = event("tool_use").put("id", call.id()).put("name", call.name());
    openBlock(block.set("input", streams ? Fields.object() : call.arguments()));
    ObjectNode delta = event("input_json_delta").put("partial_json", call.arguments().toString());
    emit(ofBlock("content_block_delta").set("delta", delta));
  }

  private void openBlock(ObjectNode block) {
    closeBlock();
    open = block.path("type").asText();
    blocks.add(block);
    emit(ofBlock("content_block_start").set("content_block", block));
  }

  private void closeBlock() {
    if (!open.isEmpty()) {
      open = "";
      emit(ofBlock("content_block_stop"));
    }
  }

  @Override
  JsonNode onEnd(boolean limited, long promptTokens, long answerTokens) {
    closeBlock();
    String reason = calls > 0 ? "tool_use" : limited ? "max_tokens" : "end_turn";
    ObjectNode usage = message.put("stop_reason", reason).putObject("usage");
    usage.put("input_tokens", promptTokens).put("output_tokens", answerTokens);
    ObjectNode delta = event("message_delta");
    delta.putObject("delta").put("stop_reason", reason);
    emit(delta.set("usage", usage));
    emit(event("message_stop"));
    return message;
  }

  @Override
  void onError(String text) {
    emit(OllamaErrors.inAnthropicForm(500, text));
  }

  private ObjectNode ofBlock(String type) {
    return event(type).put("index", blocks.size() - 1);
  }

  private static ObjectNode event(String type) {
    return Fields.object().put("type", type);
  }

  private void emit(ObjectNode event) {
    emit(event.path("type").asText(), event);
  }
}
