// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.translate;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.store.swarm.DownloadStep.Call;
import java.time.Instant;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Writes Ollama's own answer as one of OpenAI's {@code /v1/responses}. */
final class ResponsesApiResponse extends OwnResponse {
  /** The fields of the request that a response repeats, with their defaults. */
  private static final JsonNode REPEATED =
      Fields.parse(
          """
          {"model":"","instructions":null,"tools":[],"tool_choice":"auto","truncation":"disabled",
           "parallel_tool_calls":true,"text":{"format":{"type":"text"}},"top_p":1,"temperature":1,
           "reasoning":null,"max_output_tokens":null,"metadata":{},"presence_penalty":0,
           "frequency_penalty":0,"top_logprobs":0,"background":false,"service_tier":"default"}\
          """);

  private static final String REASONING = "reasoning";
  private static final String MESSAGE = "message";

  private final ObjectNode response = Fields.object();
  private final ArrayNode output = response.putArray("output");
  private final StringBuilder text = new StringBuilder();

  /** The last item, while its text grows. */
  private @Nullable ObjectNode open;

  private int sequence;

  ResponsesApiResponse(JsonNode asked, Instant now) {
    super(asked, now);
  }

  @Override
  boolean keepsText() {
    return true;
  }

  @Override
  void onBegin() {
    response.put("id", "resp_" + serial).put("object", "response");
    response.put("created_at", createdSeconds).put("status", "in_progress").put("store", false);
    response.putNull("error").putNull("incomplete_details").putNull("usage");
    for (Map.Entry<String, JsonNode> field : REPEATED.properties()) {
      String name = field.getKey();
      response.set(name, asked.hasNonNull(name) ? asked.path(name) : field.getValue());
    }
    emit(event("created").set("response", response));
    emit(event("in_progress").set("response", response));
  }

  @Override
  void onThinking(String more) {
    if (!isOpen(REASONING)) {
      ObjectNode item = newItem(REASONING, "rs_");
      item.putArray("summary");
      open = announce(item);
    }
    text.append(more);
    emit(ofItem("reasoning_summary_text.delta").put("summary_index", 0).put("delta", more));
  }

  @Override
  void onText(String more, JsonNode logprobs) {
    if (!isOpen(MESSAGE)) {
      ObjectNode item = newItem(MESSAGE, "msg_").put("role", "assistant");
      item.put("status", "in_progress").putArray("content");
      open = announce(item);
      emit(ofText("content_part.added").set("part", part()));
    }
    text.append(more);
    emit(ofText("output_text.delta").put("delta", more).set("logprobs", output.arrayNode()));
  }

  @Override
  void onCall(Call call) {
    ObjectNode item = newItem("function_call", "fc_").put("status", "in_progress");
    announce(item.put("call_id", call.id()).put("name", call.name()).put("arguments", ""));
    String arguments = call.arguments().toString();
    emit(ofItem("function_call_arguments.delta").put("delta", arguments));
    emit(ofItem("function_call_arguments.done").put("arguments", arguments));
    finish(item.put("status", "completed").put("arguments", arguments));
  }

  private boolean isOpen(String type) {
    return open != null && open.path("type").asText().equals(type);
  }

  private ObjectNode newItem(String type, String idPrefix) {
    closeItem();
    return Fields.object().put("id", idPrefix + serial + output.size()).put("type", type);
  }

  private ObjectNode announce(ObjectNode item) {
    output.add(item);
    emit(event("output_item.added").put("output_index", output.size() - 1).set("item", item));
    return item;
  }

  private void closeItem() {
    ObjectNode item = open;
    if (item == null) {
      return;
    }
    String all = text.toString();
    if (isOpen(REASONING)) {
      emit(ofItem("reasoning_summary_text.done").put("summary_index", 0).put("text", all));
      item.withArrayProperty("summary").addObject().put("type", "summary_text").put("text", all);
      // Clients send this field back, and Ollama reads it as plain text.
      item.put("encrypted_content", all);
    } else {
      emit(ofText("output_text.done").put("text", all).set("logprobs", output.arrayNode()));
      emit(ofText("content_part.done").set("part", part()));
      item.put("status", "completed").withArrayProperty("content").add(part());
    }
    finish(item);
    open = null;
    text.setLength(0);
  }

  private void finish(ObjectNode item) {
    emit(event("output_item.done").put("output_index", output.size() - 1).set("item", item));
  }

  private ObjectNode part() {
    ObjectNode part = Fields.object().put("type", "output_text").put("text", text.toString());
    part.putArray("annotations");
    part.putArray("logprobs");
    return part;
  }

  /** Like Ollama, it calls an answer complete even if a limit ended it. */
  @Override
  JsonNode onEnd(boolean limited, long promptTokens, long answerTokens) {
    closeItem();
    ObjectNode usage =
        response.put("status", "completed").put("completed_at", createdSeconds).putObject("usage");
    usage.put("input_tokens", promptTokens).put("output_tokens", answerTokens);
    usage.put("total_tokens", promptTokens + answerTokens);
    usage.putObject("input_tokens_details").put("cached_tokens", 0);
    usage.putObject("output_tokens_details").put("reasoning_tokens", 0);
    emit(event("completed").set("response", response));
    return response;
  }

  @Override
  void onError(String message) {
    response.put("status", "failed");
    response.putObject("error").put("code", "server_error").put("message", message);
    emit(event("failed").set("response", response));
  }

  private ObjectNode ofText(String type) {
    return ofItem(type).put("content_index", 0);
  }

  private ObjectNode ofItem(String type) {
    int last = output.size() - 1;
    return event(type)
        .put("item_id", output.path(last).path("id").asText())
        .put("output_index", last);
  }

  private ObjectNode event(String type) {
    return Fields.object().put("type", "response." + type).put("sequence_number", sequence++);
  }

  private void emit(ObjectNode event) {
    emit(event.path("type").asText(), event);
  }
}
