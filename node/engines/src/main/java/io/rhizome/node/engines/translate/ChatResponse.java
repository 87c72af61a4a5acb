// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.translate;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.store.swarm.DownloadStep.Call;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Writes Ollama's own answer as one of {@code /v1/chat/completions} or {@code /v1/completions}. */
final class ChatResponse extends OwnResponse {
  private final boolean chat;
  private final ObjectNode message = Fields.object().put("role", "assistant").put("content", "");
  private JsonNode logprobs = MissingNode.getInstance();

  ChatResponse(JsonNode asked, boolean chat, Instant now) {
    super(asked, now);
    this.chat = chat;
  }

  @Override
  void onBegin() {}

  @Override
  void onThinking(String text) {
    emit("", envelope(delta().put("reasoning", text), null, MissingNode.getInstance()));
  }

  @Override
  void onText(String text, JsonNode ofTokens) {
    logprobs = ofTokens;
    emit("", envelope(delta().put("content", text), null, ofTokens));
  }

  @Override
  void onCall(Call call) {
    ObjectNode delta = delta();
    delta
        .withArrayProperty("tool_calls")
        .addObject()
        .put("id", call.id())
        .put("index", calls)
        .put("type", "function")
        .putObject("function")
        .put("name", call.name())
        .put("arguments", call.arguments().toString());
    emit("", envelope(delta, null, MissingNode.getInstance()));
  }

  /** Returns the object for the next piece. Without streaming, that is the whole message. */
  private ObjectNode delta() {
    return streams ? message.deepCopy() : message;
  }

  @Override
  JsonNode onEnd(boolean limited, long promptTokens, long answerTokens) {
    String reason = calls > 0 ? "tool_calls" : limited ? "length" : "stop";
    ObjectNode last = envelope(message, reason, streams ? MissingNode.getInstance() : logprobs);
    emit("", last);
    last.putObject("usage")
        .put("prompt_tokens", promptTokens)
        .put("completion_tokens", answerTokens)
        .put("total_tokens", promptTokens + answerTokens);
    if (streams && asked.at("/stream_options/include_usage").asBoolean()) {
      emit("", last.set("choices", last.arrayNode()));
    }
    emit("", "[DONE]");
    return last;
  }

  private ObjectNode envelope(ObjectNode piece, @Nullable String reason, JsonNode ofTokens) {
    ObjectNode envelope =
        Fields.object()
            .put("id", (chat ? "chatcmpl-" : "cmpl-") + serial)
            .put("object", chat ? "chat.completion" + (streams ? ".chunk" : "") : "text_completion")
            .put("created", createdSeconds)
            .put("model", asked.path("model").asText())
            .put("system_fingerprint", "fp_ollama");
    ObjectNode choice = envelope.putArray("choices").addObject().put("index", 0);
    if (chat) {
      choice.set(streams ? "delta" : "message", piece);
    } else {
      choice.set("text", piece.path("content"));
    }
    choice.put("finish_reason", reason);
    if (chat && ofTokens.isArray()) {
      choice.putObject("logprobs").set("content", ofTokens);
    }
    return envelope;
  }
}
