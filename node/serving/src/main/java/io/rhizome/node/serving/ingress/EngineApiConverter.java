// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.executor.Prompts;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.api.openai.PromptedTexts;
import io.rhizome.node.serving.api.openai.TaskRequest;
import io.rhizome.node.serving.api.openai.TaskRoute;
import io.rhizome.node.serving.dispatch.InboundRequest;
import io.rhizome.node.serving.dispatch.tensors.TensorMessage;
import io.rhizome.node.serving.engine.EnginePaths;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.response.RequestStats;
import io.rhizome.node.serving.response.StreamHandle;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Passes a request in an engine's API on as it is, or converts it to tensors if a model in a node
 * has the task of its path.
 */
final class EngineApiConverter implements Converter {
  private final IngressRequest request;
  private final Ingress.Dependencies parts;
  private final StreamBody body;
  private @Nullable EngineRequest message;

  /** Null if an engine answers. */
  private @Nullable TaskRoute route;

  /** Null unless the request asks a GGUF file for embeddings. */
  private @Nullable Prompts prompts;

  private ModelMetadataResponse metadata = ModelMetadataResponse.getDefaultInstance();

  EngineApiConverter(IngressRequest request, StreamBody body) {
    this.request = request;
    this.parts = request.parts;
    this.body = body;
  }

  @Override
  public boolean parsesMuch() {
    return body.isLarge();
  }

  @Override
  public void parse() throws MalformedException, RefusedException {
    message = request.readMessage(body);
    if (message.continues()
        && !parts.serving().mayContinue(request.request(message.body().length))) {
      throw new MalformedException("the answer is not continued: a Route turns it off");
    }
  }

  @Override
  public boolean mayBeForEngine() {
    return true;
  }

  @Override
  public void prepare() throws MalformedException {
    if (request.takesTensors()) {
      route = TaskRoute.of(Objects.requireNonNull(message), request.target().model());
      request.steps.await(parts.served().metadata(request.target()), found -> metadata = found);
    } else if (EnginePaths.embeds(Objects.requireNonNull(message))
        && !parts.served().isOfEngine(request.target().model())) {
      request.steps.await(
          parts.served().parameters(request.target()), found -> prompts = Prompts.NONE.with(found));
    }
  }

  @Override
  public StreamHandle send() throws MalformedException, RefusedException {
    EngineRequest asked = Objects.requireNonNull(message);

    if (route != null) {
      return sendAsTensors(route, asked);
    }
    if (prompts != null) {
      asked = withPrompt(asked, prompts);
    }
    return body.usesTokens()
        ? request.sendToLanguageModel(asked, request.beginTrial(), request.response)
        : request.sendToServer(asked, request.response);
  }

  private EngineRequest withPrompt(EngineRequest asked, Prompts known)
      throws MalformedException, RefusedException {
    InFlightBytes.Hold hold = parts.serving().inFlightBytes().holdBeside(asked.body().length);
    try {
      return PromptedTexts.apply(asked, known, parts.maxBytes(), hold);
    } finally {
      hold.release();
    }
  }

  private StreamHandle sendAsTensors(TaskRoute task, EngineRequest asked)
      throws MalformedException, RefusedException {
    int bodyBytes = asked.body().length;
    InFlightBytes.Hold hold = parts.serving().inFlightBytes().holdBeside(bodyBytes);
    TaskRequest read;
    TensorMessage tensors;
    try {
      RefusedException.reserveOrThrow(hold, (long) TaskRoute.MEMORY_PER_BYTE * bodyBytes);
      ModelInferRequest.Builder inputs = ModelInferRequest.newBuilder();
      read = task.read(asked, metadata, inputs);
      hold.shrink((TaskRoute.MEMORY_PER_BYTE - 1L) * bodyBytes);
      tensors = TensorBody.forTarget(inputs, request.target(), parts.maxBytes(), hold);
    } finally {
      hold.release();
    }
    request.stats.setCharge(RequestStats.Charge.INPUT, read.tokens());
    return request.sendToModel(
        new InboundRequest.ForModel(tensors, null),
        parts.runtime().nanos() + parts.idleTimeoutNanos(),
        new TaskResponse(parts, request.stats, read, request.response));
  }
}
