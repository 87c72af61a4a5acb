// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.continuation;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.engines.translate.Translator;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.api.continuation.PlainRequest;
import io.rhizome.node.serving.api.continuation.ResponseProgress;
import io.rhizome.node.serving.api.continuation.TextApi;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.JsonRequestBody;
import io.rhizome.node.serving.engine.TokenizerCall;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** Writes the requests that make an engine go on from a text. Immutable. */
final class Prefill {
  /** Bounds the tree of a body. A long session of an agent has some ten thousand. */
  private static final int MAX_JSON_TOKENS = 200_000;

  static final ObjectMapper JSON =
      new ObjectMapper(
          JsonRequestBody.JSON
              .rebuild()
              .streamReadConstraints(
                  JsonRequestBody.JSON
                      .streamReadConstraints()
                      .rebuild()
                      .maxTokenCount(MAX_JSON_TOKENS)
                      .build())
              .build());

  private static final List<String> LIMITS =
      List.of("max_completion_tokens", "max_tokens", "n_predict");

  /** The fields that change what a chat template renders. */
  private static final List<String> TEMPLATE_FIELDS =
      List.of("think", "thinking", "reasoning_effort", "chat_template_kwargs");

  /** vLLM and SGLang follow OpenAI in this limit for a completion that sets none. */
  private static final int DEFAULT_COMPLETION_TOKENS = 16;

  /** Bounds the work of a {@link Seam}. OpenAI allows four. */
  private static final int MAX_STOPS = 64;

  private static final int MAX_STOP_LENGTH = 256;

  /** The API of the client. */
  final TextApi asked;

  /** The API in which the engine is asked. Only a chat can leave a templated turn open. */
  final TextApi sent;

  final ResponseProgress progress;
  private final ObjectNode body;
  private final Map<String, String> headers;
  private final ContinuingEngine engine;

  /** Reads a request that {@linkplain EngineRequest#continues continues} an answer. */
  Prefill(EngineRequest request, ContinuingEngine engine) throws MalformedException {
    this.engine = engine;
    headers = request.headers();
    asked =
        TextApi.of(request.path())
            .orElseThrow(() -> new MalformedException("only chats and completions are continued"));
    Optional<String> denialReason = PlainRequest.denialReason(request.body());
    if (denialReason.isPresent()) {
      throw new MalformedException(denialReason.get());
    }
    try {
      body = JSON.readValue(request.body(), ObjectNode.class);
    } catch (IOException e) {
      throw new MalformedException("the request has too many values", e);
    }
    progress = ResponseProgress.of(body.path(ResponseProgress.MEMBER));
    body.remove(ResponseProgress.MEMBER);
    body.put("stream", true);
    sent =
        switch (asked) {
          case COMPLETION -> engine.isOllama() ? TextApi.CHAT : asked;
          case OLLAMA_GENERATE -> body.path("raw").asBoolean() ? asked : TextApi.OLLAMA_CHAT;
          default -> asked;
        };
    if (sent != asked) {
      convertToChat();
    }
    if (sent == TextApi.COMPLETION && !body.has("max_tokens") && engine.dialect().isLikeVllm()) {
      body.put("max_tokens", DEFAULT_COMPLETION_TOKENS);
    }
    if (isChat() && !body.path("messages").isArray()) {
      throw new MalformedException("field 'messages' must be a list");
    }
    List<String> stops = stops();
    if (stops.size() > MAX_STOPS
        || stops.stream().anyMatch(stop -> stop.length() > MAX_STOP_LENGTH)) {
      throw new MalformedException(
          "the request has more than %d stop strings, or one of more than %d characters"
              .formatted(MAX_STOPS, MAX_STOP_LENGTH));
    }
  }

  private void convertToChat() {
    ArrayNode messages = body.putArray("messages");
    if (!body.path("system").asText("").isEmpty()) {
      messages.addObject().put("role", "system").set("content", body.path("system"));
    }
    ObjectNode user = messages.addObject().put("role", "user");
    user.put("content", body.path("prompt").asText(""));
    if (body.hasNonNull("images")) {
      user.set("images", body.path("images"));
    }
    body.remove(List.of("prompt", "system", "images", "raw"));
  }

  /** Returns whether a chat template stands between the request and the model. */
  boolean isChat() {
    return sent != TextApi.COMPLETION && sent != TextApi.OLLAMA_GENERATE;
  }

  /** The client's limit on the tokens of the whole answer. */
  long maxTokens() {
    Stream<JsonNode> limits =
        sent.isOllama()
            ? Stream.of(body.at("/options/num_predict"))
            : LIMITS.stream().map(body::path);
    return limits
        .mapToLong(JsonNode::asLong)
        .filter(most -> most > 0)
        .findFirst()
        .orElse(Long.MAX_VALUE);
  }

  List<String> stops() {
    JsonNode stop =
        body.at(
            sent.isOllama()
                ? "/options/stop"
                : sent == TextApi.MESSAGES ? "/stop_sequences" : "/stop");
    return (stop.isTextual() ? Stream.of(stop) : StreamSupport.stream(stop.spliterator(), false))
        .map(JsonNode::asText)
        .toList();
  }

  /** Returns the request for the rest of the answer; {@link Long#MAX_VALUE} stands for no limit. */
  EngineRequest rest(String given, long maxTokens) {
    ObjectNode rest = body.deepCopy();
    if (isChat()) {
      addAnswer(rest, given);
    } else {
      rest.put("prompt", rest.path("prompt").asText("") + given);
    }
    if (engine.isOllama() && sent.isOllama() && !given.isEmpty()) {
      // Ollama would drop the question to make room for the begun answer.
      rest.put("truncate", false);
    }
    if (maxTokens != Long.MAX_VALUE) {
      limit(rest, maxTokens);
    }
    return post(sent.path(), rest);
  }

  /**
   * Returns a short chat for one token, whose answer begins with a text unless that is empty. It
   * has the client's options, because Ollama loads the model again for others.
   */
  EngineRequest probe(String answerStart) {
    ObjectNode probe = JSON.createObjectNode().put("stream", true);
    Stream.concat(TEMPLATE_FIELDS.stream(), Stream.of("model", "options", "keep_alive"))
        .filter(body::has)
        .forEach(name -> probe.set(name, body.path(name).deepCopy()));
    probe.putArray("messages").addObject().put("role", "user").put("content", "Name a colour.");
    addAnswer(probe, answerStart);
    limit(probe, 1);
    if (sent == TextApi.CHAT) {
      probe.putObject("stream_options").put("include_usage", true);
    }
    return post(sent.path(), probe);
  }

  /** Returns a text that is the same for requests to which one probe applies. */
  String probeKey() {
    return sent + TEMPLATE_FIELDS.stream().map(body::path).toList().toString();
  }

  /** Returns the request that counts the tokens of a text. */
  EngineRequest tokenize(String text) {
    return TokenizerCall.request(body.path("model").asText(), text, false);
  }

  private void addAnswer(ObjectNode chat, String text) {
    if (!text.isEmpty()) {
      chat.withArrayProperty("messages").addObject().put("role", "assistant").put("content", text);
      if (engine.dialect().isLikeVllm() || (sent.isOllama() && !engine.isOllama())) {
        Translator.askToContinue(chat);
      }
    }
  }

  private void limit(ObjectNode request, long tokens) {
    if (sent.isOllama()) {
      ObjectNode options =
          request.path("options") instanceof ObjectNode given
              ? given
              : request.putObject("options");
      options.put("num_predict", tokens);
    } else {
      LIMITS.stream().filter(request::hasNonNull).forEach(name -> request.put(name, tokens));
      request.put("max_tokens", tokens);
    }
  }

  private EngineRequest post(String path, ObjectNode json) {
    Map<String, String> all = new HashMap<>(headers);
    all.put("content-type", "application/json");
    return new EngineRequest("POST", path, all, json.toString().getBytes(UTF_8));
  }
}
