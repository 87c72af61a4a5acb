// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.bridge;

import com.google.protobuf.ByteString;
import io.rhizome.node.access.AccessException;
import io.rhizome.node.access.Caller;
import io.rhizome.node.api.ApiErrors;
import io.rhizome.node.api.RequestHints;
import io.rhizome.node.api.ServedModels;
import io.rhizome.node.api.TokenAccounts;
import io.rhizome.node.api.openai.TextGeneration;
import io.rhizome.node.engines.DeferredCall;
import io.rhizome.node.engines.EngineCall;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.RequestHead;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.runtime.Timers;
import io.rhizome.node.serving.InFlightBytes;
import io.rhizome.node.serving.InboundRequest;
import io.rhizome.node.serving.InboundStream;
import io.rhizome.node.serving.ModelNames.Target;
import io.rhizome.node.serving.Reply;
import io.rhizome.node.serving.Serving;
import io.rhizome.node.serving.StreamReply;
import io.rhizome.scheduler.Request;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes requests to {@link Serving}, and converts those whose model speaks another protocol than
 * the client. Thread-safe; does not block.
 */
public final class EngineBridge {
  private static final ByteString PROMPT = ByteString.copyFromUtf8(TextGeneration.PROMPT);

  private final Dependencies parts;
  private final EmbeddingRequests embeddings;
  private final OpenInferenceRequests openInference;

  /**
   * The dependencies of conversions.
   *
   * @param blocking parses and writes large JSON
   * @param defaultTimeoutNanos the timeout for embeddings and metadata
   * @param maxBytes the size limit of a converted request or response
   */
  public record Dependencies(
      Serving serving,
      ServedModels served,
      TokenAccounts tokens,
      Supplier<Timers> timers,
      Executor blocking,
      long defaultTimeoutNanos,
      int maxBytes) {}

  public EngineBridge(Dependencies parts) {
    this.parts = parts;
    this.embeddings = new EmbeddingRequests(parts);
    this.openInference = new OpenInferenceRequests(parts);
  }

  /** Serves a {@code ModelInferRequest} with one response. Text generation has no deadline. */
  public Cancellable infer(InboundRequest inbound, Reply reply) {
    return infer(inbound, Long.MAX_VALUE, null, reply);
  }

  /**
   * Serves a {@code ModelInferRequest} for any kind of model.
   *
   * @param textDeadlineNanos the deadline if a language model answers; {@link Long#MAX_VALUE} for
   *     none
   * @param earlyParts null if the client takes only one response
   */
  public Cancellable infer(
      InboundRequest inbound,
      long textDeadlineNanos,
      @Nullable ResponseParts earlyParts,
      Reply reply) {
    String model = inbound.request().model();
    // Only a manifest identifies a GGUF model. Requests without a prompt never wait for one.
    if (!parts.served().isOfEngine(model) && !RequestHead.hasInput(inbound.message(), PROMPT)) {
      return parts.serving().serve(inbound, reply);
    }
    InFlightBytes.Hold hold = parts.serving().inFlightBytes().hold();
    CollectedAnswer answer = new CollectedAnswer(hold, parts.maxBytes());
    CompletableFuture<Cancellable> started =
        takesTensors(inbound.request())
            .handle(
                (tensors, failure) -> {
                  if (failure != null) {
                    reply.fail(ApiErrors.of(failure));
                  } else if (tensors) {
                    return parts.serving().serve(inbound, reply);
                  } else if (parts.served().isOfOpenInferenceServer(model)) {
                    respond(openInference.infer(inbound, answer, hold), hold, reply);
                  } else {
                    respond(generate(inbound, textDeadlineNanos, earlyParts, answer), hold, reply);
                  }
                  return answer.call::cancel;
                });
    return () -> {
      var unused = started.thenAccept(Cancellable::cancel);
    };
  }

  private CompletableFuture<ModelInferResponse> generate(
      InboundRequest inbound,
      long deadlineNanos,
      @Nullable ResponseParts earlyParts,
      CollectedAnswer answer) {
    try {
      TextGeneration generation = TextGeneration.read(inbound.request().model(), inbound.message());
      parts.tokens().access().requireTokens(inbound.request().client().tenant());
      return new GenerationRun(generation, inbound, earlyParts, answer)
          .start(parts.serving(), parts.tokens(), deadlineNanos);
    } catch (MalformedException | AccessException | RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private static void respond(
      CompletableFuture<ModelInferResponse> result, InFlightBytes.Hold hold, Reply reply) {
    var unused =
        result.whenComplete(
            (response, failure) -> {
              hold.release();
              if (failure == null) {
                reply.answer(RawMessages.stream(response.toByteArray()));
              } else {
                reply.fail(ApiErrors.of(failure));
              }
            });
  }

  /**
   * Serves a request of the APIs for language models: by an engine, unless the model takes tensors.
   */
  public EngineCall stream(InboundStream inbound, StreamReply reply) {
    DeferredCall call = new DeferredCall();
    var unused =
        takesTensors(inbound.request())
            .thenAccept(
                tensors -> {
                  try {
                    call.set(
                        tensors
                            ? embeddings.embed(inbound, reply)
                            : parts.serving().stream(inbound, reply));
                  } catch (MalformedException e) {
                    throw new CompletionException(e);
                  }
                })
            .whenComplete(
                (started, failure) -> {
                  if (failure != null) {
                    reply.fail(ApiErrors.of(failure));
                  }
                });
    return call;
  }

  private CompletableFuture<Boolean> takesTensors(Request request) {
    return parts.served().takesTensors(request.model(), request.version());
  }

  /** Returns a model's metadata. An attached server is asked in the caller's name. */
  public CompletableFuture<ModelMetadataResponse> metadata(
      String name, String version, Caller caller) throws MalformedException {
    Target target = parts.served().names().current(name, 0);
    return parts.served().isOfOpenInferenceServer(target.model())
        ? openInference.metadata(RequestHints.of(null, null).request(target, 0, caller))
        : parts.served().metadata(name, version);
  }
}
