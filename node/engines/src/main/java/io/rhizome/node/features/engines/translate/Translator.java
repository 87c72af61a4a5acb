// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.engines.translate;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.core.engines.AdaptedRequest;
import io.rhizome.node.core.engines.EngineFailure;
import io.rhizome.node.core.engines.EngineListener;
import io.rhizome.node.core.engines.EngineModel;
import io.rhizome.node.core.engines.EnginePaths;
import io.rhizome.node.core.engines.EngineRequest;
import io.rhizome.node.core.engines.ErrorResponse;
import io.rhizome.node.core.engines.Requester;
import io.rhizome.node.core.engines.StreamHandle;
import io.rhizome.node.core.engines.TokenizerCall;
import io.rhizome.node.core.engines.UnloadRequest;
import io.rhizome.node.features.engines.translate.EmbeddingAnswer.Shape;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.text.Excerpt;
import java.io.IOException;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Translates one request for one engine. Parses the body, so a large one must be translated off the
 * event loops.
 *
 * @param model the engine's model
 * @param threads convert large answers
 * @param engine sends a request to the engine
 */
public record Translator(
    EngineRequest request,
    EngineModel model,
    Dialect dialect,
    Requester requester,
    ParserThreads threads,
    InstantSource clock,
    BiFunction<EngineRequest, EngineListener, StreamHandle> engine) {
  static final String CONTINUE = "continue_final_message";

  private static final String EMBEDDINGS = "/v1/embeddings";
  private static final Map<String, String> JSON_TYPE = Map.of("content-type", "application/json");

  /** Bounds the tree of a body. A long session of an agent has some ten thousand. */
  private static final int MAX_TOKENS = 500_000;

  /** The memory of a tree and of its translation: for each token, and for each byte of text. */
  private static final int BYTES_PER_TOKEN = 128;

  private static final int BYTES_PER_BYTE = 4;

  /** Returns whether a request is one of Ollama's API. */
  public static boolean isOllama(EngineRequest request) {
    return EnginePaths.OLLAMA.contains(path(request));
  }

  /** Returns whether a request of OpenAI's API asks for shortened embeddings. */
  public static boolean asksForDimensions(EngineRequest request) {
    try {
      return path(request).equals(EMBEDDINGS) && Fields.Survey.of(request.body()).hasDimensions();
    } catch (IOException e) {
      return false; // The engine says what it expects.
    }
  }

  /** Adds the fields with which vLLM, SGLang and a translator leave a chat's last message open. */
  public static void askToContinue(ObjectNode chat) {
    chat.put(CONTINUE, true).put("add_generation_prompt", false);
  }

  private static String path(EngineRequest request) {
    return request.path().split("\\?", 2)[0];
  }

  /** Translates a request that {@link #isOllama} or {@link #asksForDimensions} accepts. */
  public AdaptedRequest translate() {
    try {
      long tokens = Fields.Survey.of(request.body()).tokens();
      if (tokens > MAX_TOKENS) {
        throw new MalformedException(
            "the body has %d JSON tokens, and at most %d are translated; send less at once"
                .formatted(tokens, MAX_TOKENS));
      }
      long bytes = tokens * BYTES_PER_TOKEN + (long) request.body().length * BYTES_PER_BYTE;
      if (bytes > Integer.MAX_VALUE || !requester.reserve((int) bytes)) {
        return AdaptedRequest.failing(request, EngineFailure.noMemory());
      }
      return translate(Fields.JSON.readTree(request.body()));
    } catch (MalformedException | IOException e) {
      // An Ollama with the same model may take the request.
      String why = String.valueOf(e.getMessage());
      ErrorResponse error =
          isOllama(request) ? new ErrorResponse(400, JSON_TYPE, OllamaErrors.of(why)) : null;
      return AdaptedRequest.failing(
          request, new EngineFailure(EngineFailure.Kind.UNSUITABLE, why, 0, error));
    }
  }

  private AdaptedRequest translate(JsonNode asked) throws MalformedException {
    if (UnloadRequest.matches(request)) {
      throw new MalformedException(
          "field 'keep_alive' is 0, which unloads only Ollama's models; unload this one in its engine");
    }
    Fields.foldNames(asked);
    return switch (path(request)) {
      case "/api/chat" -> text(asked, true);
      case "/api/generate" -> text(asked, false);
      case "/api/embed" -> embed(asked);
      case "/api/embeddings" -> embedOne(asked);
      case "/api/show" -> answer(Fields.bytes(describe()));
      default -> shorten(asked);
    };
  }

  private AdaptedRequest text(JsonNode asked, boolean chat) throws MalformedException {
    TextAnswer format = new TextAnswer(asked, chat, clock);
    boolean empty =
        chat
            ? Fields.array(asked, "messages").isEmpty()
            : Fields.text(asked, "prompt").isEmpty() && Fields.array(asked, "images").isEmpty();
    if (empty) {
      return answer(format.loaded());
    }
    TextRequest text =
        chat ? TextRequest.ofChat(asked, dialect) : TextRequest.ofGenerate(asked, dialect);
    return dialect.isLikeVllm()
        ? sendLimited(text, format)
        : send(text.path(), text.body(), format);
  }

  private AdaptedRequest sendLimited(TextRequest text, AnswerFormat format) {
    long tokens = text.body().path("max_tokens").asLong(AnswerLimit.NONE);
    EngineRequest unlimited = post(text.path(), text.body().without("max_tokens"));
    AnswerLimit limit = new AnswerLimit(unlimited, tokens, model.contextTokens(), engine);
    if (text.isChat()) {
      return converting(unlimited, format, limit::sendChat);
    }
    EngineRequest tokenize =
        TokenizerCall.request(model.requestName(), text.body().path("prompt").asText(), true);
    return converting(unlimited, format, reply -> limit.sendCompletion(tokenize, reply));
  }

  private AdaptedRequest embed(JsonNode asked) throws MalformedException {
    JsonNode input = asked.path("input");
    boolean texts = input.isTextual() || input.isArray() || !asked.hasNonNull("input");
    for (JsonNode each : input) {
      texts &= each.isTextual();
    }
    if (!texts) {
      throw new MalformedException("field 'input' must be a string or an array of strings");
    }
    String name = Fields.text(asked, "model");
    if (input.isEmpty() && input.asText("").isEmpty()) {
      return answer(
          Fields.bytes(Fields.object().put("model", name).putPOJO("embeddings", Set.of())));
    }
    // Ollama takes 0 for all dimensions.
    int dimensions = Fields.get(asked, "dimensions", JsonNodeType.NUMBER).asInt();
    return send(
        EMBEDDINGS,
        embeddingBody(input, Fields.flag(asked, "truncate", true)),
        new EmbeddingAnswer(Shape.OLLAMA, name, dimensions > 0 ? dimensions : Integer.MAX_VALUE));
  }

  private AdaptedRequest embedOne(JsonNode asked) throws MalformedException {
    if (Fields.text(asked, "prompt").isEmpty()) {
      return answer(Fields.bytes(Fields.object().putPOJO("embedding", Set.of())));
    }
    return send(
        EMBEDDINGS,
        embeddingBody(asked.path("prompt"), true),
        new EmbeddingAnswer(Shape.OLLAMA_SINGLE, "", Integer.MAX_VALUE));
  }

  private ObjectNode embeddingBody(JsonNode input, boolean truncate) {
    ObjectNode body = Fields.object().set("input", input);
    return truncate && dialect == Dialect.VLLM ? body.put("truncate_prompt_tokens", -1) : body;
  }

  private AdaptedRequest shorten(JsonNode asked) throws MalformedException {
    JsonNode dimensions = asked.path("dimensions");
    if (!dimensions.isInt() || dimensions.asInt() < 1) {
      throw new MalformedException(
          "field 'dimensions' must be a positive whole number, not "
              + Excerpt.of(dimensions.toString()));
    }
    boolean base64 = Fields.text(asked, "encoding_format").equals("base64");
    return send(
        EMBEDDINGS,
        embeddingBody(asked.path("input"), false),
        new EmbeddingAnswer(
            base64 ? Shape.OPENAI_BASE64 : Shape.OPENAI, model.requestName(), dimensions.asInt()));
  }

  /** Returns the answer of {@code /api/show}. Clients find the context under the architecture. */
  private ObjectNode describe() {
    ObjectNode shown =
        Fields.object().put("modelfile", "").put("parameters", "").put("template", "");
    shown
        .putObject("details")
        .put("format", dialect == Dialect.LLAMA_CPP ? "gguf" : "")
        .put("family", "");
    ObjectNode info = shown.putObject("model_info").put("general.architecture", "unknown");
    if (model.contextTokens() > 0) {
      info.put("unknown.context_length", model.contextTokens());
    }
    ArrayNode capabilities = shown.putArray("capabilities").add("completion");
    if (model.tools()) {
      capabilities.add("tools");
    }
    if (model.images()) {
      capabilities.add("vision");
    }
    return shown;
  }

  private AdaptedRequest send(String path, ObjectNode body, AnswerFormat format) {
    EngineRequest sent = post(path, body);
    return converting(sent, format, reply -> engine.apply(sent, reply));
  }

  private EngineRequest post(String path, ObjectNode body) {
    Map<String, String> headers = new HashMap<>(request.headers());
    headers.putAll(JSON_TYPE);
    headers.remove("accept");
    byte[] bytes = Fields.bytes(body.put("model", model.requestName()));
    return new EngineRequest("POST", path, headers, bytes);
  }

  private AdaptedRequest converting(
      EngineRequest sent, AnswerFormat format, Function<EngineListener, StreamHandle> send) {
    return new AdaptedRequest(
        sent,
        (unused, reply) -> new TranslatedReply(format, requester, threads, reply).start(send));
  }

  /** Answers without the engine. */
  private AdaptedRequest answer(byte[] body) {
    return converting(
        request,
        nothing -> body,
        empty -> {
          empty.onHead(200, JSON_TYPE);
          empty.onCompleted();
          return StreamHandle.NONE;
        });
  }
}
