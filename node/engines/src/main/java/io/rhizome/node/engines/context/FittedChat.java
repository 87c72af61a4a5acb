// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.context;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.base.runtime.SerialContext;
import io.rhizome.node.engines.http.EngineErrors;
import io.rhizome.node.engines.translate.OllamaRequest;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.PromptSize;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.response.ForwardingListener;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a chat to an Ollama so that the model reads all of it. Nodes have no tokenizers, so Ollama
 * itself must say whether a prompt fits, which it does only in its own API.
 *
 * <ol>
 *   <li>A chat in that API is sent with {@code "truncate": false}. Any other is first checked
 *       there, and then sent as the client wrote it.
 *   <li>If it is too long and the request {@linkplain EngineRequest#insists insists}, larger
 *       contexts are tried. Only Ollama's API can choose one, so other chats are then translated.
 *   <li>If none fits, the request {@linkplain EngineRequest#insistsFully insists fully} and its
 *       client permits a cut, Ollama cuts it, and the answer is marked.
 * </ol>
 *
 * <p>A request that does not insist enough is declined, so that other engines get it first. All
 * attempts use one slot of the engine. The state changes in the {@link SerialContext} only.
 */
public final class FittedChat implements StreamHandle {
  private static final Logger log = LoggerFactory.getLogger(FittedChat.class);

  /** The guess by which the first larger context is chosen. */
  private static final int BYTES_PER_TOKEN = 4;

  /**
   * Ollama forgets half of a prompt once the answer has filled the context. So a chat also gets a
   * larger context if it leaves its answer less than this part.
   */
  private static final int ANSWER_PART = 8;

  /** Bounds what is read of a check's answer. That of a completion lists the prompt's tokens. */
  private static final int MAX_CHECK_BYTES = 8 << 20;

  private static final Pattern PROMPT_TOKENS =
      Pattern.compile("\"prompt_eval_count\": ?(\\d{1,9})");

  private static final int NONE = -1;

  private final OllamaRequest request;
  private final OllamaModel model;
  private final Requester requester;
  private final ParserThreads threads;
  private final BiFunction<EngineRequest, ResponseListener, StreamHandle> engine;
  private final ResponseListener listener;
  private final SerialContext context =
      new SerialContext(error -> log.error("unexpected error in a chat for Ollama", error));
  private StreamHandle current = StreamHandle.NONE;

  /** True if the current attempt's answer is the client's. */
  private boolean passing;

  private int allowed;
  private boolean cancelled;

  /** The largest context that was too small. */
  private int tooSmallTokens;

  /** The last context that Ollama could load for this chat; 0 for its own. */
  private int loadable = NONE;

  /** A context that holds the prompt, but leaves the answer little room. */
  private int tight = NONE;

  private boolean lackedMemory;

  /**
   * Prepares a chat.
   *
   * @param engine sends a request at once, in the slot of this chat
   */
  public FittedChat(
      OllamaRequest request,
      OllamaModel model,
      Requester requester,
      ParserThreads threads,
      BiFunction<EngineRequest, ResponseListener, StreamHandle> engine,
      ResponseListener listener) {
    this.request = request;
    this.model = model;
    this.requester = requester;
    this.threads = threads;
    this.engine = engine;
    this.listener = listener;
  }

  /** Sends the first request. */
  public StreamHandle start() {
    context.execute(() -> attempt(request.takesContext() ? model.contexts().enlarged(now()) : 0));
    return this;
  }

  /** Tries a context; 0 is Ollama's own. */
  private void attempt(int tokens) {
    if (request.isForeign() && !model.surelyFits(request.given())) {
      begin(false, () -> engine.apply(request.check(tokens), new Check(tokens)));
      current.request(1);
    } else {
      answer(tokens, false);
    }
  }

  private void answer(int tokens, boolean cut) {
    boolean unchanged = tokens == 0 && (cut || request.isForeign());
    ChatAttempt answer = new ChatAttempt(tokens, cut, unchanged);
    begin(
        true,
        () ->
            unchanged
                ? engine.apply(request.given(), answer)
                : request.send(tokens, cut, requester, threads, engine, answer));
    current.request(allowed);
  }

  private void begin(boolean forClient, Supplier<StreamHandle> send) {
    passing = forClient;
    current = cancelled ? listener.refuse(ServingError.cancelled()) : send.get();
  }

  /** Asks for the context that Ollama has just loaded, and goes on with it; 0 if it is unknown. */
  private void withLoaded(int askedTokens, IntConsumer next) {
    loadable = askedTokens;
    var _ =
        model
            .askLoadedTokens()
            .get()
            .thenAcceptAsync(
                loaded -> {
                  if (askedTokens > 0 || request.takesContext()) {
                    model.contexts().onLoaded(now(), askedTokens, loaded);
                  }
                  next.accept(askedTokens > 0 ? askedTokens : loaded);
                },
                context);
  }

  private void onChecked(int askedTokens, int contextTokens, long promptTokens) {
    long room = contextTokens - promptTokens;
    if (contextTokens == 0
        || room >= Math.min(request.answerTokens(), contextTokens / ANSWER_PART)) {
      answer(askedTokens, false);
    } else {
      // A prompt that fills the context may have been cut by an Ollama that ignores "truncate".
      tight = room > 0 ? askedTokens : tight;
      onTooSmall(contextTokens);
    }
  }

  private void onTooSmall(int tokens) {
    tooSmallTokens = Math.max(tooSmallTokens, tokens);
    enlarge();
  }

  private void enlarge() {
    EngineRequest given = request.given();
    int guess = PromptSize.textBytes(given.body()) / BYTES_PER_TOKEN;
    int larger =
        request.takesContext()
            ? model.contexts().next(now(), tooSmallTokens, guess, model.shown().trainedTokens())
            : 0;
    if (larger > 0 && (given.insists() || tight != NONE)) {
      attempt(larger);
    } else if (tight != NONE) {
      answer(tight, false);
    } else if (request.mayCut() && given.insistsFully()) {
      answer(loadable, true);
    } else {
      ServingError refusal = ContextErrors.tooLong(given, refusalText(larger > 0));
      listener.onFailed(
          larger > 0 || request.mayCut() ? refusal.because(Reason.ENGINE_DECLINED) : refusal);
    }
  }

  private String refusalText(boolean mayGrow) {

    String remedy =
        lackedMemory
            ? ", or free memory on the engine's machine for a larger context"
            : mayGrow || tooSmallTokens < model.shown().trainedTokens()
                ? ", or raise num_ctx or OLLAMA_CONTEXT_LENGTH"
                : "";
    return "prompt is too long: %s; shorten the messages%s"
        .formatted(ContextErrors.exceeded(tooSmallTokens), remedy);
  }

  /** Handles the failure of a request in Ollama's own API that forbade a cut. */
  private void onRefused(int askedTokens, ServingError failure) {
    if (failure.reasons().contains(Reason.CONTEXT_EXCEEDED)) {
      withLoaded(askedTokens, this::onTooSmall);
    } else if (askedTokens > 0 && EngineErrors.lacksMemory(failure)) {
      lackedMemory = true;
      model.contexts().onRefused(now(), askedTokens);
      if (loadable == NONE || loadable == askedTokens) {
        tight = NONE;
        tooSmallTokens = 0;
        attempt(0);
      } else {
        enlarge();
      }
    } else {
      listener.onFailed(ContextErrors.inFormOf(request.given(), failure));
    }
  }

  private long now() {
    return model.clock().getAsLong();
  }

  @Override
  public void request(int chunks) {
    context.execute(() -> {
      allowed = (int) Math.min(Integer.MAX_VALUE, (long) allowed + chunks);
      if (passing) {
        current.request(chunks);
      }
    });
  }

  @Override
  public void cancel() {
    context.execute(() -> {
      cancelled = true;
      current.cancel();
    });
  }

  /** Reads the answer to a check. */
  private final class Check implements ResponseListener {
    private final int askedTokens;
    private final ByteArrayOutputStream body = new ByteArrayOutputStream();
    private int status;

    Check(int askedTokens) {
      this.askedTokens = askedTokens;
    }

    @Override
    public void onHead(int given, Map<String, String> headers) {
      status = given;
    }

    @Override
    public void onChunk(byte[] bytes) {
      body.write(bytes, 0, Math.min(bytes.length, MAX_CHECK_BYTES - body.size()));
      context.execute(() -> current.request(1));
    }

    @Override
    public void onCompleted() {
      if (status != 200) {
        ErrorResponse error = new ErrorResponse(status, Map.of(), body.toByteArray());
        onFailed(new ServingError(ErrorCode.UNSUITABLE, "the engine answered " + status, 0, error));
        return;
      }
      Matcher count = PROMPT_TOKENS.matcher(body.toString(StandardCharsets.ISO_8859_1));
      long promptTokens = count.find() ? Long.parseLong(count.group(1)) : 0;
      context.execute(
          () -> withLoaded(askedTokens, loaded -> onChecked(askedTokens, loaded, promptTokens)));
    }

    @Override
    public void onFailed(ServingError failure) {
      // A server that lacks Ollama's chats only imitates its lists, and has its own limits.
      context.execute(
          EngineErrors.isNotFound(failure)
              ? () -> answer(0, false)
              : () -> onRefused(askedTokens, failure));
    }
  }

  /** Passes on the answer for the client, unless Ollama refuses the request for its context. */
  private final class ChatAttempt extends ForwardingListener {
    private final int askedTokens;
    private final boolean cut;
    private final boolean unchanged;
    private boolean begun;

    ChatAttempt(int askedTokens, boolean cut, boolean unchanged) {
      super(listener);
      this.askedTokens = askedTokens;
      this.cut = cut;
      this.unchanged = unchanged;
    }

    @Override
    public void onHead(int status, Map<String, String> headers) {
      begun = true;
      if (status == 200 && !request.isForeign() && !model.surelyFits(request.given())) {
        context.execute(() -> withLoaded(askedTokens, loaded -> {}));
      }
      listener.onHead(
          status, cut && status == 200 ? ContextErrors.markCut(headers, List.of(0)) : headers);
    }

    @Override
    public void onFailed(ServingError failure) {
      if (begun || unchanged) {
        listener.onFailed(failure);
      } else if (cut
          || (request.isForeign() && failure.reasons().contains(Reason.CONTEXT_EXCEEDED))) {
        listener.onFailed(ContextErrors.inFormOf(request.given(), failure));
      } else {
        context.execute(() -> onRefused(askedTokens, failure));
      }
    }
  }
}
