// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.bridge;

import io.rhizome.node.api.ApiErrors;
import io.rhizome.node.api.RefusedException;
import io.rhizome.node.api.openai.Embeddings;
import io.rhizome.node.engines.EngineCall;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.ErrorCode;
import io.rhizome.node.serving.InFlightBytes;
import io.rhizome.node.serving.InboundRequest;
import io.rhizome.node.serving.InboundStream;
import io.rhizome.node.serving.ModelNames.Target;
import io.rhizome.node.serving.Reply;
import io.rhizome.node.serving.ServingError;
import io.rhizome.node.serving.StreamReply;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;

/**
 * Answers requests of OpenAI's embeddings API by models that nodes of the mesh run themselves. Any
 * thread; does not block.
 */
final class EmbeddingRequests {
  /** The memory of a vector's JSON, compared with its floats. */
  private static final int JSON_FACTOR = 4;

  private final EngineBridge.Dependencies parts;

  EmbeddingRequests(EngineBridge.Dependencies parts) {
    this.parts = parts;
  }

  /**
   * Starts answering a request for a model that no engine has; see {@link
   * io.rhizome.node.serving.Serving#stream}.
   */
  EngineCall embed(InboundStream inbound, StreamReply reply) throws MalformedException {
    if (!inbound.message().path().startsWith("/v1/embeddings")) {
      throw new MalformedException(
          "model '%1$s' is not a language model; call it at /v2/models/%1$s/infer"
              .formatted(inbound.request().model()));
    }
    Embeddings embeddings = Embeddings.read(inbound.message().body());
    Run run = new Run(embeddings, reply);
    Target target = new Target(inbound.request().model(), inbound.request().version());
    var unused =
        parts
            .served()
            .metadata(target)
            .whenComplete(
                (model, failure) -> {
                  if (failure != null) {
                    reply.fail(ApiErrors.of(failure));
                  } else {
                    run.start(inbound, model);
                  }
                });
    return run;
  }

  private final class Run implements Reply, EngineCall {
    private final Embeddings embeddings;
    private final StreamReply reply;
    private Cancellable running = () -> {};
    private boolean cancelled;

    Run(Embeddings embeddings, StreamReply reply) {
      this.embeddings = embeddings;
      this.reply = reply;
    }

    void start(InboundStream inbound, ModelMetadataResponse model) {
      if (!Embeddings.isOffered(model)) {
        String why =
            "model '%s' makes no embeddings; ask it at /v2/models/%s/infer"
                .formatted(model.getName(), model.getName());
        reply.fail(new ServingError(ErrorCode.INVALID, why));
        return;
      }
      ModelInferRequest message =
          embeddings
              .request(model)
              .setModelName(inbound.request().model())
              .setModelVersion(
                  inbound.request().version() == 0
                      ? ""
                      : Long.toString(inbound.request().version()))
              .build();
      setRunning(
          parts
              .serving()
              .serve(
                  new InboundRequest(
                      message.toByteArray(),
                      inbound.request(),
                      System.nanoTime() + parts.defaultTimeoutNanos(),
                      inbound.timers(),
                      inbound.caller()),
                  this));
    }

    private synchronized void setRunning(Cancellable started) {
      running = started;
      if (cancelled) {
        started.cancel();
      }
    }

    /** The answer is one chunk. */
    @Override
    public void request(int chunks) {}

    @Override
    public synchronized void cancel() {
      cancelled = true;
      running.cancel();
    }

    @Override
    public void answer(InputStream response) {
      InFlightBytes.Hold hold = parts.serving().inFlightBytes().hold();
      try (response) {
        RefusedException.reserveOrThrow(hold, (long) response.available() * JSON_FACTOR);
        ModelInferResponse message = ModelInferResponse.parseFrom(response);
        parts.blocking().execute(() -> write(message, hold));
      } catch (IOException | RefusedException | RejectedExecutionException e) {
        hold.release();
        reply.fail(
            new ServingError(
                ErrorCode.OVERLOADED, "the node has no memory for the response; retry later"));
      }
    }

    private void write(ModelInferResponse message, InFlightBytes.Hold hold) {
      try {
        byte[] body = embeddings.answer(message);
        reply.onHead(200, Map.of("content-type", "application/json"));
        reply.onChunk(body);
        reply.onCompleted();
      } catch (IOException | RuntimeException e) {
        reply.fail(new ServingError(ErrorCode.MODEL_FAILED, "the answer has no vectors"));
      } finally {
        hold.release();
      }
    }

    @Override
    public void fail(ServingError error) {
      reply.fail(error);
    }
  }
}
