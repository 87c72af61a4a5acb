// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.translate;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.engines.translate.EmbeddingResponse.Shape;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.api.openai.ScoreScale;
import io.rhizome.node.serving.engine.AdaptedRequest;
import io.rhizome.node.serving.engine.EnginePaths;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.engine.TokenizerCall;
import io.rhizome.node.serving.engine.UnloadRequest;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import io.rhizome.text.Excerpt;
import java.io.IOException;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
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
    BiFunction<EngineRequest, ResponseListener, StreamHandle> engine) {
  static final String CONTINUE = "continue_final_message";

  private static final String EMBEDDINGS = "/v1/embeddings";
  private static final Map<String, String> JSON_TYPE = Map.of("content-type", "application/json");

  /** Returns whether a request is one of Ollama's API. */
  public static boolean isOllama(EngineRequest request) {
    return EnginePaths.OLLAMA.contains(request.route());
  }

  /** Returns whether a request of OpenAI's API asks for shortened embeddings. */
  public static boolean asksForDimensions(EngineRequest request) {
    return request.route().equals(EMBEDDINGS) && Fields.Survey.of(request.body()).hasDimensions();
  }

  /** Adds the fields with which vLLM, SGLang and a translator leave a chat's last message open. */
  public static void askToContinue(ObjectNode chat) {
    chat.put(CONTINUE, true).put("add_generation_prompt", false);
  }

  /**
   * Translates a request that {@link #isOllama} or {@link #asksForDimensions} accepts. For an
   * Ollama, translates one for {@code /v1/embeddings}, at which Ollama cannot be kept from cutting.
   */
  public AdaptedRequest translate() {
    try {
      JsonNode asked = Fields.readTree(request.body(), requester).orElse(null);
      return asked == null
          ? AdaptedRequest.failing(request, ServingError.noMemory())
          : translate(asked);
    } catch (MalformedException | IOException e) {
      // An Ollama with the same model may take the request.
      String why = String.valueOf(e.getMessage());
      ErrorResponse error =
          isOllama(request) ? new ErrorResponse(400, JSON_TYPE, OllamaErrors.of(why)) : null;
      return AdaptedRequest.failing(request, new ServingError(ErrorCode.UNSUITABLE, why, 0, error));
    }
  }

  /**
   * Adapts a request to rank documents. The node chooses the scale of the scores, so the engine
   * does not get the fields for that.
   *
   * @param givesLogits what is known of this model at this engine
   */
  public AdaptedRequest rank(AtomicBoolean givesLogits) throws MalformedException {
    if (!Fields.Survey.of(request.body()).asksForScale()) {
      EngineRequest named = request.withModel(model.requestName());
      return converting(
          named,
          new RankingResponse(false, givesLogits),
          listener -> engine.apply(named, listener));
    }
    try {
      if (!(Fields.readTree(request.body(), requester).orElse(null) instanceof ObjectNode asked)) {
        return AdaptedRequest.failing(request, ServingError.noMemory());
      }
      boolean raw = Fields.flag(asked, ScoreScale.RAW_SCORES, false);
      for (String field : Fields.SCALE_FIELDS.subList(1, Fields.SCALE_FIELDS.size())) {
        raw |= !Fields.flag(asked, field, true);
      }
      return send(
          request.path(), asked.remove(Fields.SCALE_FIELDS), new RankingResponse(raw, givesLogits));
    } catch (MalformedException | IOException e) {
      return AdaptedRequest.failing(
          request, new ServingError(ErrorCode.UNSUITABLE, String.valueOf(e.getMessage())));
    }
  }

  private AdaptedRequest translate(JsonNode asked) throws MalformedException {
    if (UnloadRequest.matches(request)) {
      throw new MalformedException(
          "field 'keep_alive' is 0, which unloads only Ollama's models; unload this one in its engine");
    }
    Fields.foldNames(asked);
    return switch (request.route()) {
      case "/api/chat" -> text(asked, true);
      case "/api/generate" -> text(asked, false);
      case "/api/embed" -> embed(asked);
      case "/api/embeddings" -> embedOne(asked);
      case "/api/show" -> answer(Fields.bytes(describe()));
      default -> dialect == Dialect.OLLAMA ? embedInOllama(asked) : shorten(asked);
    };
  }

  private AdaptedRequest text(JsonNode asked, boolean chat) throws MalformedException {
    TextResponse format = new TextResponse(asked, chat, clock);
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

  private AdaptedRequest sendLimited(TextRequest text, ResponseFormat format) {
    long tokens = text.body().path("max_tokens").asLong(ResponseLimit.NONE);
    EngineRequest unlimited = post(text.path(), text.body().without("max_tokens"));
    ResponseLimit limit = new ResponseLimit(unlimited, tokens, model.contextTokens(), engine);
    if (text.isChat()) {
      return converting(unlimited, format, limit::sendChat);
    }
    EngineRequest tokenize =
        TokenizerCall.request(model.requestName(), text.body().path("prompt").asText(), true);
    return converting(unlimited, format, listener -> limit.sendCompletion(tokenize, listener));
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
    var _ = Fields.flag(asked, "truncate", true);
    String name = Fields.text(asked, "model");
    if (input.isEmpty() && input.asText("").isEmpty()) {
      return answer(
          Fields.bytes(Fields.object().put("model", name).putPOJO("embeddings", Set.of())));
    }
    // Ollama takes 0 for all dimensions.
    int dimensions = Fields.get(asked, "dimensions", JsonNodeType.NUMBER).asInt();
    return send(
        EMBEDDINGS,
        embeddingBody(input),
        new EmbeddingResponse(Shape.OLLAMA, name, dimensions > 0 ? dimensions : Integer.MAX_VALUE));
  }

  private AdaptedRequest embedOne(JsonNode asked) throws MalformedException {
    if (Fields.text(asked, "prompt").isEmpty()) {
      return answer(Fields.bytes(Fields.object().putPOJO("embedding", Set.of())));
    }
    return send(
        EMBEDDINGS,
        embeddingBody(asked.path("prompt")),
        new EmbeddingResponse(Shape.OLLAMA_SINGLE, "", Integer.MAX_VALUE));
  }

  private static ObjectNode embeddingBody(JsonNode input) {
    return Fields.object().set("input", input);
  }

  private AdaptedRequest embedInOllama(JsonNode asked) throws MalformedException {
    String encoding = Fields.text(asked, "encoding_format").toLowerCase(Locale.ROOT);
    JsonNode input = asked.path("input");
    if (!encoding.matches("|float|base64") || !(input.isTextual() || !input.isEmpty())) {
      // Ollama refuses it, in its own words.
      return AdaptedRequest.plain(request.withModel(model.requestName()));
    }
    // At its own route, Ollama takes an empty text for no text.
    ObjectNode body =
        embeddingBody(input.isTextual() ? Fields.JSON.createArrayNode().add(input) : input);
    if (asked.hasNonNull("dimensions")) {
      body.set("dimensions", asked.path("dimensions"));
    }
    Shape shape = encoding.equals("base64") ? Shape.OPENAI_BASE64 : Shape.OPENAI;
    return send(
        "/api/embed",
        body,
        new EmbeddingResponse(shape, model.requestName(), EmbeddingResponse.UNCHANGED));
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
        embeddingBody(asked.path("input")),
        new EmbeddingResponse(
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

  private AdaptedRequest send(String path, ObjectNode body, ResponseFormat format) {
    EngineRequest sent = post(path, body);
    return converting(sent, format, listener -> engine.apply(sent, listener));
  }

  private EngineRequest post(String path, ObjectNode body) {
    Map<String, String> headers = new HashMap<>(request.headers());
    headers.putAll(JSON_TYPE);
    headers.remove("accept");
    byte[] bytes = Fields.bytes(body.put("model", model.requestName()));
    return new EngineRequest("POST", path, headers, bytes);
  }

  private AdaptedRequest converting(
      EngineRequest sent, ResponseFormat format, Function<ResponseListener, StreamHandle> send) {
    return new AdaptedRequest(
        sent,
        (_, listener) -> new TranslatedResponse(format, requester, threads, listener).start(send));
  }

  /** Answers without the engine. */
  private AdaptedRequest answer(byte[] body) {
    return new AdaptedRequest(
        request,
        (_, listener) -> TranslatedResponse.of(Map.of(), body, requester, threads, listener));
  }
}
