// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.continuation;

import com.linecorp.armeria.common.util.Exceptions;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.SerialContext;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.api.continuation.ResponseProgress.Prefix;
import io.rhizome.node.serving.engine.AdaptedRequest;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.engine.TokenizerCall;
import io.rhizome.node.serving.response.DeferredCall;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets one engine continue an answer. The head waits for the first new event, so until then another
 * engine can still be asked. The state changes in the {@link SerialContext} only.
 *
 * <p>The engine first gets the text without its last white space. If it goes on with other white
 * space, that answer is dropped, and it gets the whole text.
 */
public final class ContinuedCall implements StreamHandle {
  private static final Logger log = LoggerFactory.getLogger(ContinuedCall.class);

  /** A body exists as a tree and its copy, as text, and as bytes before and after it is adapted. */
  private static final int COPIES = 6;

  private final ContinuingEngine engine;
  private final Prefill prefill;
  private final boolean large;
  private final Requester requester;
  private final ResponseListener listener;
  private final SerialContext context = new SerialContext(this::onDefect);
  private final Queue<byte[]> chunks = new ArrayDeque<>();
  private Runnable cancelPreparation = () -> {};
  private @Nullable Attempt attempt;
  private long allowed;
  private boolean begun;
  private boolean ended;

  private ContinuedCall(
      ContinuingEngine engine,
      Prefill prefill,
      boolean large,
      Requester requester,
      ResponseListener listener) {
    this.engine = engine;
    this.prefill = prefill;
    this.large = large;
    this.requester = requester;
    this.listener = listener;
  }

  /** Adapts a request that {@linkplain EngineRequest#continues continues}. Parses its body. */
  public static AdaptedRequest adapt(
      EngineRequest request, ContinuingEngine engine, Requester requester) {
    if (!requester.reserve(
        (int) Math.min(Integer.MAX_VALUE, (long) COPIES * request.body().length))) {
      return AdaptedRequest.failing(request, ServingError.noMemory());
    }
    Prefill prefill;
    try {
      prefill = new Prefill(request, engine);
    } catch (MalformedException e) {
      return AdaptedRequest.failing(request, unsuitable(String.valueOf(e.getMessage())));
    }
    String weights = engine.model().weights();
    if (weights.isEmpty() || !weights.equals(prefill.progress.weights())) {
      return AdaptedRequest.failing(
          request, unsuitable("the engine is not known to have the same weights"));
    }
    return new AdaptedRequest(
        request,
        (_, listener) -> {
          ContinuedCall call =
              new ContinuedCall(engine, prefill, request.isLarge(), requester, listener);
          call.context.execute(() -> call.start(false));
          return call;
        });
  }

  private static ServingError unsuitable(String why) {
    return new ServingError(ErrorCode.UNSUITABLE, why);
  }

  private void start(boolean withSpace) {
    Prefix given = withSpace ? prefill.progress.whole() : prefill.progress.trimmed();
    CompletableFuture<Boolean> open =
        prefill.isChat() && !given.text().isEmpty()
            ? engine.probes().continues(engine, prefill, withSpace)
            : CompletableFuture.completedFuture(true);
    CompletableFuture<Long> tokens = countTokens(given);
    var _ =
        open.thenCombine(tokens, (continues, count) -> continues)
            .whenCompleteAsync(
                (continues, failure) -> {
                  if (failure != null) {
                    String why = Exceptions.peel(failure).getMessage();
                    fail(new ServingError(ErrorCode.UNAVAILABLE, "its probe failed: " + why));
                  } else if (!continues) {
                    String why = "the engine's chat template does not continue a turn";
                    fail(unsuitable(withSpace ? why + " after white space" : why));
                  } else {
                    long old = tokens.join();
                    send(
                        given.text(),
                        old,
                        old >= prefill.maxTokens() ? new Seam.Ending(null) : null);
                  }
                },
                context);
  }

  /** Counts the tokens of the old text. An event may have had several, but never less than one. */
  private CompletableFuture<Long> countTokens(Prefix given) {
    long events = given.events();
    if (!engine.hasTokenizer() || events == 0) {
      return CompletableFuture.completedFuture(events);
    }
    String text = given.text();
    TokenizerCall call =
        new TokenizerCall(
            count -> engine.port().send(large, () -> prefill.tokenize(text), requester, count));
    cancelPreparation = call::cancel;
    return call.count().thenApply(count -> Math.max(events, count));
  }

  private void send(String given, long oldTokens, Seam.@Nullable Ending ending) {
    if (ended) {
      return;
    }
    long most = prefill.maxTokens();
    long limit = ending != null ? 1 : most == Long.MAX_VALUE ? most : most - oldTokens;
    Attempt next = new Attempt(given, oldTokens, new Seam(prefill, given, oldTokens, ending));
    attempt = next;
    next.call.set(engine.port().send(large, () -> prefill.rest(given, limit), requester, next));
    forward();
  }

  @Override
  public void request(int count) {
    context.execute(() -> {
      allowed += count;
      forward();
    });
  }

  @Override
  public void cancel() {
    context.execute(() -> fail(ServingError.cancelled()));
  }

  /** Passes on what the receiver allows, and reads the engine only as fast as that. */
  private void forward() {
    Attempt current = attempt;
    if (ended || current == null) {
      return;
    }
    if (!begun && (!chunks.isEmpty() || current.complete)) {
      begun = true;
      listener.onHead(200, current.headers);
    }
    while (allowed > 0 && !chunks.isEmpty()) {
      allowed--;
      listener.onChunk(chunks.remove());
    }
    if (chunks.isEmpty() && current.complete) {
      ended = true;
      listener.onCompleted();
    } else if (chunks.isEmpty() && !current.chunkAsked) {
      current.chunkAsked = true;
      current.call.request(1);
    }
  }

  private void fail(ServingError failure) {
    if (!ended) {
      ended = true;
      cancelPreparation.run();
      if (attempt != null) {
        attempt.call.cancel();
      }
      listener.onFailed(failure.with(null));
    }
  }

  private void onDefect(Throwable error) {
    log.error("unexpected error in a continued answer", error);
    context.execute(() -> fail(new ServingError(ErrorCode.MAY_HAVE_RUN, "internal error")));
  }

  /** One request for the rest. Another follows if its text does not fit at the seam. */
  private final class Attempt implements ResponseListener {
    private final String given;
    private final long oldTokens;
    private final Seam seam;
    private final DeferredCall call = new DeferredCall();
    private Map<String, String> headers = Map.of();
    private boolean chunkAsked;
    private boolean complete;

    Attempt(String given, long oldTokens, Seam seam) {
      this.given = given;
      this.oldTokens = oldTokens;
      this.seam = seam;
    }

    private void ifCurrent(Runnable task) {
      context.execute(() -> {
        if (!ended && this.equals(attempt)) {
          task.run();
          forward();
        }
      });
    }

    @Override
    public void onHead(int status, Map<String, String> engineHeaders) {
      ifCurrent(() -> {
        headers = engineHeaders;
        if (status != 200) {
          fail(unsuitable("the engine refused to continue, with status " + status));
        }
      });
    }

    @Override
    public void onChunk(byte[] bytes) {
      ifCurrent(() -> pass(bytes));
    }

    private void pass(byte[] bytes) {
      chunkAsked = false;
      try {
        byte[] fitted = seam.pass(bytes);
        if (fitted.length > 0) {
          chunks.add(fitted);
        }
      } catch (IOException e) {
        String why = "the engine's answer is unusable: " + e.getMessage();
        fail(new ServingError(ErrorCode.MAY_HAVE_RUN, why));
        return;
      }
      if (seam.spaceDiffers()) {
        call.cancel();
        attempt = null;
        start(true);
      }
      seam.crossedStop()
          .ifPresent(stop -> {
            call.cancel();
            send(given, oldTokens, new Seam.Ending(stop));
          });
    }

    @Override
    public void onCompleted() {
      ifCurrent(() -> complete = true);
    }

    @Override
    public void onFailed(ServingError failure) {
      ifCurrent(() -> fail(failure));
    }
  }
}
