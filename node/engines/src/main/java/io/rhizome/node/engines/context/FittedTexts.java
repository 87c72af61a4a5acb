// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.context;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.base.runtime.SerialContext;
import io.rhizome.node.engines.probe.EngineKind;
import io.rhizome.node.engines.tenants.JsonEditor;
import io.rhizome.node.engines.translate.Fields;
import io.rhizome.node.engines.translate.TranslatedResponse;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.engine.SmallResponse;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives an engine texts to embed, and forbids it to cut them. If it refuses one and the client
 * permits cuts, each text is sent alone, and cut only if it does not fit. So the answer can say
 * which texts were cut, which no engine does. The state changes in the {@link SerialContext} only.
 */
public final class FittedTexts implements StreamHandle, ResponseListener {
  private static final Logger log = LoggerFactory.getLogger(FittedTexts.class);

  /** llama.cpp embeds a text in one batch, whose size only its error tells. */
  private static final Pattern BATCH_SIZE = Pattern.compile("current batch size: (\\d{1,9})");

  private final Engine engine;
  private final EngineRequest asked;
  private final boolean mayCut;
  private final Requester requester;
  private final EngineRequest request;
  private final ResponseListener listener;
  private final SerialContext context = new SerialContext(this::onDefect);
  private final ByteArrayOutputStream vectors = new ByteArrayOutputStream(0);
  private final List<Integer> cut = new ArrayList<>();
  private StreamHandle current = StreamHandle.NONE;
  private Runnable cancelPart = () -> {};
  private ObjectNode fields = Fields.object();
  private JsonNode texts = MissingNode.getInstance();
  private long tokens;
  private long totalNanos;
  private long loadNanos;
  private int allowed;
  private boolean ended;

  /**
   * An engine that embeds.
   *
   * @param askContextTokens asks for the model's context; 0 if it is unknown. The future never
   *     fails.
   */
  public record Engine(
      EngineKind kind,
      ParserThreads threads,
      Supplier<CompletableFuture<Integer>> askContextTokens,
      BiFunction<EngineRequest, ResponseListener, StreamHandle> port) {}

  /**
   * Prepares a request.
   *
   * @param asked the client's request
   * @param request its form for the engine: at {@code /api/embed} for Ollama, else at {@code
   *     /v1/embeddings}
   * @param truncate the client's field of that name; null if it is absent
   */
  public FittedTexts(
      Engine engine,
      EngineRequest asked,
      @Nullable Boolean truncate,
      EngineRequest request,
      Requester requester,
      ResponseListener listener) {
    this.engine = engine;
    this.asked = asked;
    this.mayCut = truncate == null ? asked.route().equals("/api/embed") : truncate;
    this.requester = requester;
    this.listener = listener;
    this.request = isOllama() || truncate != null ? forbiddingCuts(request) : request;
  }

  private boolean isOllama() {
    return engine.kind() == EngineKind.OLLAMA;
  }

  /** Only Ollama has the field {@code truncate}, and some servers refuse fields that they lack. */
  private EngineRequest forbiddingCuts(EngineRequest given) {
    try (JsonEditor json = new JsonEditor(given.body(), given.body().length)) {
      json.forEachMember("truncate"::equals, name -> {}, isOllama() ? "\"truncate\":false" : "");
      return new EngineRequest(given.method(), given.path(), given.headers(), json.result());
    } catch (IOException | MalformedException e) {
      return given; // The engine says what it expects.
    }
  }

  /** Sends all texts. */
  public StreamHandle start() {
    context.execute(() -> current = engine.port().apply(request, this));
    return this;
  }

  @Override
  public void onHead(int status, Map<String, String> headers) {
    listener.onHead(status, headers);
  }

  @Override
  public void onChunk(byte[] bytes) {
    listener.onChunk(bytes);
  }

  @Override
  public void onCompleted() {
    listener.onCompleted();
  }

  @Override
  public void onFailed(ServingError failure) {
    if (!failure.reasons().contains(Reason.CONTEXT_EXCEEDED)) {
      listener.onFailed(failure);
      return;
    }
    context.execute(() -> {
      current = StreamHandle.NONE;
      cancelPart = () -> fail(ServingError.cancelled());
      if (mayCut
          && (isOllama()
              || engine.kind() == EngineKind.VLLM
              || engine.kind() == EngineKind.LLAMA_CPP)) {
        split(failure);
      } else if (isOllama() && asked.path().startsWith("/v1/")) {
        var _ = engine.askContextTokens().get().thenAcceptAsync(this::refuse, context);
      } else {
        fail(failure);
      }
    });
  }

  /** Ollama's own error names neither the limit nor a remedy. */
  private void refuse(int contextTokens) {
    String remedy = "; split the text, or permit a cut with \"truncate\": true";
    fail(ContextErrors.tooLong(asked, ContextErrors.exceeded(contextTokens) + remedy));
  }

  private void split(ServingError refusal) {
    try {
      engine.threads().execute(request.isLarge(), () -> readTexts(refusal));
    } catch (RejectedExecutionException e) {
      fail(ServingError.noMemory());
    }
  }

  /** Runs on any thread. */
  private void readTexts(ServingError refusal) {
    try {
      JsonNode body = Fields.readTree(request.body(), requester).orElse(null);
      context.execute(() -> {
        if (body instanceof ObjectNode object) {
          fields = object;
          JsonNode input = object.path("input");
          texts = input.isArray() ? input : object.arrayNode().add(input);
        }
        if (texts.path(0).isTextual()) {
          embed(0);
        } else {
          fail(body == null ? ServingError.noMemory() : refusal);
        }
      });
    } catch (IOException | MalformedException e) {
      context.execute(() -> fail(refusal));
    }
  }

  private void embed(int index) {
    if (index == texts.size()) {
      finish();
      return;
    }
    ObjectNode alone = Fields.object().setAll(fields);
    alone.set("input", texts.path(index));
    post(
        request.path(),
        alone,
        answer -> add(index, answer),
        refusal -> embedCut(index, alone, refusal));
  }

  private void embedCut(int index, ObjectNode alone, ServingError refusal) {
    cut.add(index);
    Consumer<ObjectNode> send =
        body -> post(request.path(), body, answer -> add(index, answer), this::fail);
    switch (engine.kind()) {
      case OLLAMA -> send.accept(alone.put("truncate", true));
      case VLLM -> send.accept(alone.put("truncate_prompt_tokens", -1));
      default -> {
        var _ =
            engine
                .askContextTokens()
                .get()
                .thenAcceptAsync(
                    limit -> cutTokens(alone, mostTokens(limit, refusal), send), context);
      }
    }
  }

  /** llama.cpp refuses a text that fills the context. */
  private static int mostTokens(int contextTokens, ServingError refusal) {
    Matcher batch = BATCH_SIZE.matcher(refusal.message());
    int most = contextTokens > 0 ? contextTokens - 1 : Integer.MAX_VALUE;
    return batch.find() ? Math.min(most, Integer.parseInt(batch.group(1))) : most;
  }

  /** Sends a text as its first tokens, and the special token with which the model ends any text. */
  private void cutTokens(ObjectNode alone, int most, Consumer<ObjectNode> send) {
    tokenize(
        "",
        special ->
            tokenize(
                alone.path("input").asText(),
                all -> {
                  JsonNode last = all.path(all.size() - 1);
                  boolean closed = last.equals(special.path(special.size() - 1));
                  ArrayNode kept = alone.putArray("input").addArray();
                  for (int i = 0; i < Math.min(most, all.size()); i++) {
                    kept.add(closed && i == most - 1 ? last : all.path(i));
                  }
                  send.accept(alone);
                }));
  }

  private void tokenize(String text, Consumer<JsonNode> next) {
    ObjectNode body = Fields.object().put("content", text).put("add_special", true);
    body.set("model", fields.path("model"));
    post("/tokenize", body, answer -> next.accept(answer.path("tokens")), this::fail);
  }

  private void post(
      String path, ObjectNode body, Consumer<JsonNode> onAnswer, Consumer<ServingError> onTooLong) {
    if (ended) {
      return;
    }
    EngineRequest part = new EngineRequest("POST", path, request.headers(), Fields.bytes(body));
    SmallResponse answer = new SmallResponse(listener -> engine.port().apply(part, listener));
    cancelPart =
        () -> {
          answer.cancel();
          fail(ServingError.cancelled());
        };
    var _ =
        answer.body.whenComplete((bytes, thrown) ->
            context.execute(() -> {
              ServingError failure = answer.failure();
              if (failure == null) {
                onAnswer.accept(Fields.parse(new String(bytes, StandardCharsets.UTF_8)));
              } else if (failure.reasons().contains(Reason.CONTEXT_EXCEEDED)) {
                onTooLong.accept(failure);
              } else {
                fail(failure);
              }
            }));
  }

  private void add(int index, JsonNode answer) {
    JsonNode vector = answer.at(isOllama() ? "/embeddings/0" : "/data/0");
    if (vector instanceof ObjectNode item) {
      item.put("index", index);
    } else if (!vector.isArray()) {
      fail(new ServingError(ErrorCode.MAY_HAVE_RUN, "the engine gave no vector for text " + index));
      return;
    }
    byte[] bytes = ((index == 0 ? "" : ",") + vector).getBytes(StandardCharsets.UTF_8);
    // The vectors exist in a growing buffer, in the whole answer, and in its chunks.
    if (!requester.reserve(4 * bytes.length)) {
      fail(ServingError.noMemory());
      return;
    }
    vectors.writeBytes(bytes);
    tokens += answer.at(isOllama() ? "/prompt_eval_count" : "/usage/prompt_tokens").asLong();
    totalNanos += answer.path("total_duration").asLong();
    loadNanos += answer.path("load_duration").asLong();
    embed(index + 1);
  }

  private void finish() {
    if (ended) {
      return;
    }
    ended = true;
    ObjectNode answer = Fields.object().set("model", fields.path("model"));
    RawValue all = new RawValue("[" + vectors.toString(StandardCharsets.UTF_8) + "]");
    if (isOllama()) {
      answer.putRawValue("embeddings", all).put("prompt_eval_count", tokens);
      answer.put("total_duration", totalNanos).put("load_duration", loadNanos);
    } else {
      ObjectNode usage = answer.put("object", "list").putRawValue("data", all).putObject("usage");
      usage.put("prompt_tokens", tokens).put("total_tokens", tokens);
    }
    Map<String, String> headers = cut.isEmpty() ? Map.of() : ContextErrors.markCut(Map.of(), cut);
    current =
        TranslatedResponse.of(headers, Fields.bytes(answer), requester, engine.threads(), listener);
    current.request(allowed);
  }

  private void fail(ServingError failure) {
    if (!ended) {
      ended = true;
      listener.onFailed(failure);
    }
  }

  private void onDefect(Throwable error) {
    log.error("unexpected error in a request for embeddings", error);
    context.execute(() -> fail(new ServingError(ErrorCode.MAY_HAVE_RUN, "internal error")));
  }

  @Override
  public void request(int chunks) {
    context.execute(() -> {
      allowed = (int) Math.min(Integer.MAX_VALUE, (long) allowed + chunks);
      current.request(chunks);
    });
  }

  @Override
  public void cancel() {
    context.execute(() -> {
      current.cancel();
      cancelPart.run();
    });
  }
}
