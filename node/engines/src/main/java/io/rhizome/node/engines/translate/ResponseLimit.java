// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.translate;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.TokenizerCall;
import io.rhizome.node.serving.response.DeferredCall;
import io.rhizome.node.serving.response.ForwardingListener;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import java.util.Arrays;
import java.util.function.BiFunction;

/**
 * Fits {@code num_predict} to vLLM and SGLang. Ollama takes any limit, but these refuse one that
 * does not fit into the context beside the prompt. Only the engine knows the prompt's length.
 *
 * @param request the translated request, without a limit
 * @param askedTokens the client's limit, or {@link #NONE}
 * @param contextTokens 0 if it is unknown
 */
record ResponseLimit(
    EngineRequest request,
    long askedTokens,
    int contextTokens,
    BiFunction<EngineRequest, ResponseListener, StreamHandle> engine) {
  static final long NONE = Long.MAX_VALUE;

  /** The limit of a completion if the room in the context is unknown. */
  private static final int DEFAULT_TOKENS = 2_048;

  /** More than the tokens that an engine puts around a raw prompt. */
  private static final int SPECIAL_TOKENS = 16;

  /** Sends a chat. Without a limit it may fill the context, so one that is too high is left out. */
  StreamHandle sendChat(ResponseListener listener) {
    if (!mayFit()) {
      return engine.apply(request, listener);
    }
    DeferredCall second = new DeferredCall();
    StreamHandle first =
        send(askedTokens, retrying(listener, () -> second.set(engine.apply(request, listener))));
    return new StreamHandle() {
      @Override
      public void request(int chunks) {
        first.request(chunks);
        second.request(chunks);
      }

      @Override
      public void cancel() {
        first.cancel();
        second.cancel();
      }
    };
  }

  /**
   * Sends a completion, which without a limit would end after 16 tokens.
   *
   * @param tokenize the request that counts the tokens of the prompt
   */
  StreamHandle sendCompletion(EngineRequest tokenize, ResponseListener listener) {
    if (contextTokens == 0 || askedTokens <= certainRoom()) {
      return send(askedTokens == NONE ? DEFAULT_TOKENS : askedTokens, listener);
    }
    DeferredCall call = new DeferredCall();
    TokenizerCall tokenizer = new TokenizerCall(count -> engine.apply(tokenize, count));
    var _ = tokenizer.count().thenAccept(count -> call.set(send(beside(count), listener)));
    return new StreamHandle() {
      @Override
      public void request(int chunks) {
        call.request(chunks);
      }

      @Override
      public void cancel() {
        call.cancel();
        tokenizer.cancel();
      }
    };
  }

  private boolean mayFit() {
    return askedTokens < (contextTokens == 0 ? NONE : contextTokens);
  }

  /** A token has at least one byte. */
  private long certainRoom() {
    return (long) contextTokens - request.body().length - SPECIAL_TOKENS;
  }

  /** Returns the limit beside a prompt of that many tokens; 0 stands for an unknown number. */
  private long beside(long promptTokens) {
    if (promptTokens > 0) {
      // Some releases of SGLang keep the last token of the context free.
      return Math.max(1, Math.min(askedTokens, contextTokens - promptTokens - 1));
    }
    return mayFit()
        ? askedTokens
        : Math.max(certainRoom(), Math.min(DEFAULT_TOKENS, contextTokens / 8));
  }

  /** Adds the limit as the last member. It only copies bytes, so it may run on an event loop. */
  private StreamHandle send(long tokens, ResponseListener listener) {
    byte[] end = (",\"max_tokens\":" + tokens + "}").getBytes(UTF_8);
    int brace = request.body().length - 1;
    byte[] body = Arrays.copyOf(request.body(), brace + end.length);
    System.arraycopy(end, 0, body, brace, end.length);
    return engine.apply(
        new EngineRequest(request.method(), request.path(), request.headers(), body), listener);
  }

  /** Passes a response on, unless the engine says that the context is too small. */
  private static ResponseListener retrying(ResponseListener listener, Runnable retry) {
    return new ForwardingListener(listener) {
      @Override
      public void onFailed(ServingError failure) {
        ErrorResponse error = failure.response();
        if (failure.code() == ErrorCode.UNSUITABLE
            && error != null
            && new String(error.body(), UTF_8).contains("context length")) {
          retry.run();
        } else {
          super.onFailed(failure);
        }
      }
    };
  }
}
