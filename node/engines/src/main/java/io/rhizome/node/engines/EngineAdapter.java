// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.engines.context.FittedChat;
import io.rhizome.node.engines.context.FittedTexts;
import io.rhizome.node.engines.context.OllamaModel;
import io.rhizome.node.engines.continuation.ContinuedCall;
import io.rhizome.node.engines.continuation.ContinuingEngine;
import io.rhizome.node.engines.probe.EngineKind;
import io.rhizome.node.engines.tenants.StoredResponses;
import io.rhizome.node.engines.translate.Dialect;
import io.rhizome.node.engines.translate.Fields;
import io.rhizome.node.engines.translate.OllamaRequest;
import io.rhizome.node.engines.translate.Translator;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.api.openai.TaskRoute;
import io.rhizome.node.serving.api.openai.UnusualFields;
import io.rhizome.node.serving.engine.AdaptedRequest;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.RequestBody;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.engine.ResponseOrigin;
import io.rhizome.node.serving.response.DeferredCall;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Brings a request into the form that one engine takes: with the engine's name for the model, its
 * own response ids, and in an API that it has.
 *
 * @param origins gives the origin of an engine's responses, with the model's name in the mesh
 */
record EngineAdapter(ParserThreads threads, Function<Offer, ResponseOrigin> origins) {
  private static final Set<String> EMBEDDINGS = Set.of("/api/embed", "/v1/embeddings");

  /** Parses the body, so a large request must be adapted off the event loops. */
  AdaptedRequest adapt(EngineRequest request, Offer offer, Requester requester)
      throws MalformedException {
    // Only a server that the node started for a GGUF model is never probed for its kind.
    EngineKind kind = offer.engine().known().report().kind();
    if (request.continues()) {
      return ContinuedCall.adapt(request, continuing(offer, kind), requester);
    }
    boolean ranks = request.route().equals(TaskRoute.RERANK.path());
    if (request.method().equals("POST")
        && (ranks
            || EMBEDDINGS.contains(request.route())
            || request.route().equals(TaskRoute.OLLAMA_EMBEDDINGS.path()))) {
      try {
        UnusualFields.refuseIn(request.body(), field -> obeys(kind, request, field));
      } catch (MalformedException e) {
        return AdaptedRequest.failing(
            request, new ServingError(ErrorCode.UNSUITABLE, String.valueOf(e.getMessage())));
      }
    }
    // Ollama's cloud refuses what is too long.
    boolean cuts = kind == EngineKind.OLLAMA && !offer.model().origin().isRemote();
    boolean embeds = request.method().equals("POST") && EMBEDDINGS.contains(request.route());
    BiFunction<EngineRequest, ResponseListener, StreamHandle> engine =
        embeds
            ? fittingTexts(request, offer, kind, requester)
            : (sent, listener) -> offer.engine().send(offer.model(), sent, requester, listener);
    if (ranks) {
      return new Translator(
              request, offer.model(), dialect(kind), requester, threads, wall(), engine)
          .rank(offer.engine().givesLogits(offer.model()));
    }
    if (Translator.isOllama(request)
        ? kind != EngineKind.OLLAMA && kind != EngineKind.OPEN_INFERENCE
        : kind == EngineKind.OLLAMA
            ? embeds
            : dialect(kind) == Dialect.LLAMA_CPP && Translator.asksForDimensions(request)) {
      return new Translator(
              request, offer.model(), dialect(kind), requester, threads, wall(), engine)
          .translate();
    }
    EngineRequest named = request.withModel(offer.model().requestName());
    AdaptedRequest adapted =
        request.path().startsWith("/v1/responses")
            ? StoredResponses.adapt(named, origin(request, offer))
            : AdaptedRequest.plain(named);
    if (embeds) {
      return through(adapted, answer -> engine.apply(adapted.request(), answer));
    }
    return cuts && OllamaRequest.mayBeCut(request)
        ? fittingChat(adapted, offer, requester)
        : adapted;
  }

  /**
   * Returns whether one of the {@link UnusualFields} has its effect. An engine of an unknown kind
   * answers for that itself, if the field reaches it.
   */
  private static boolean obeys(@Nullable EngineKind kind, EngineRequest request, String field) {
    if (request.route().equals(TaskRoute.RERANK.path()) && Fields.SCALE_FIELDS.contains(field)) {
      return true;
    }
    if (Translator.isOllama(request)) {
      return field.equals("prompt") && request.route().equals(TaskRoute.OLLAMA_EMBEDDINGS.path());
    }
    return switch (dialect(kind)) {
      case OPENAI -> true;
      case VLLM, SGLANG -> field.equals("instruction") || !UnusualFields.PROMPTS.contains(field);
      case LLAMA_CPP -> field.equals("embd_normalize") && !Translator.asksForDimensions(request);
      default -> false;
    };
  }

  private AdaptedRequest fittingChat(AdaptedRequest adapted, Offer offer, Requester requester) {
    EngineRequest request = adapted.request();
    OllamaModel model = offer.engine().ollamaModel(offer.model());
    if (model.takesUnchanged(request)) {
      return adapted;
    }
    OllamaRequest own;
    try {
      own = OllamaRequest.read(request, model.shown().thinks(), requester, wall()).orElse(null);
    } catch (MalformedException e) {
      String why = String.valueOf(e.getMessage());
      return AdaptedRequest.failing(request, new ServingError(ErrorCode.UNSUITABLE, why));
    }
    if (own == null) {
      return AdaptedRequest.failing(request, ServingError.noMemory());
    }
    AttachedEngine.Turn turn =
        (engine, listener) ->
            new FittedChat(own, model, requester, threads, engine, listener).start();
    return through(
        adapted, answer -> offer.engine().send(offer.model(), request, requester, turn, answer));
  }

  private BiFunction<EngineRequest, ResponseListener, StreamHandle> fittingTexts(
      EngineRequest asked, Offer offer, @Nullable EngineKind kind, Requester requester) {
    Boolean truncate = Fields.Survey.of(asked.body()).truncate();
    FittedTexts.Engine engine =
        new FittedTexts.Engine(
            kind == null ? EngineKind.LLAMA_CPP : kind,
            threads,
            kind == EngineKind.OLLAMA
                ? offer.engine().ollamaModel(offer.model()).askLoadedTokens()
                : () -> CompletableFuture.completedFuture(offer.model().contextTokens()),
            (sent, listener) -> offer.engine().send(offer.model(), sent, requester, listener));
    return (sent, listener) ->
        new FittedTexts(engine, asked, truncate, sent, requester, listener).start();
  }

  /** Returns a request that reaches the engine in another way. */
  private static AdaptedRequest through(
      AdaptedRequest adapted, Function<ResponseListener, StreamHandle> engine) {
    return new AdaptedRequest(
        adapted.request(), (_, listener) -> adapted.relay().start(engine, listener));
  }

  private InstantSource wall() {
    return threads.loops().runtime().wall();
  }

  private ContinuingEngine continuing(Offer offer, @Nullable EngineKind kind) {
    return new ContinuingEngine(
        offer.model(),
        dialect(kind),
        kind == EngineKind.OLLAMA,
        offer.engine().turnProbes,
        (large, request, requester, listener) -> {
          DeferredCall call = new DeferredCall();
          try {
            threads.execute(large, () -> call.set(send(request.get(), offer, requester, listener)));
          } catch (RejectedExecutionException e) {
            return listener.refuse(ServingError.noMemory());
          }
          return call;
        });
  }

  private StreamHandle send(
      EngineRequest request, Offer offer, Requester requester, ResponseListener listener) {
    try {
      AdaptedRequest adapted = adapt(request, offer, requester);
      EngineRequest sent = adapted.request();
      return adapted
          .relay()
          .start(answer -> offer.engine().send(offer.model(), sent, requester, answer), listener);
    } catch (MalformedException e) {
      String why = String.valueOf(e.getMessage());
      return listener.refuse(new ServingError(ErrorCode.UNSUITABLE, why));
    }
  }

  /** Keeps the client's name for the model, because its tenant may be allowed only that alias. */
  private ResponseOrigin origin(EngineRequest request, Offer offer) throws MalformedException {
    ResponseOrigin own = origins.apply(offer);
    Optional<String> asked =
        request.body().length == 0
            ? ResponseOrigin.inPath(request.path()).map(ResponseOrigin::model)
            : RequestBody.read(request.headers(), request.body()).model();
    return asked
        .filter(
            name -> name.getBytes(StandardCharsets.UTF_8).length <= ResponseOrigin.MAX_MODEL_BYTES)
        .map(name -> new ResponseOrigin(own.node(), own.engine(), name))
        .orElse(own);
  }

  private static Dialect dialect(@Nullable EngineKind kind) {
    return switch (kind == null ? EngineKind.LLAMA_CPP : kind) {
      case LLAMA_CPP -> Dialect.LLAMA_CPP;
      case LM_STUDIO -> Dialect.LM_STUDIO;
      case OLLAMA -> Dialect.OLLAMA;
      case VLLM -> Dialect.VLLM;
      case SGLANG -> Dialect.SGLANG;
      default -> Dialect.OPENAI;
    };
  }
}
