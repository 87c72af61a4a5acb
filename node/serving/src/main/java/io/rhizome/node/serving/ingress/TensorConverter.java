// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import com.google.protobuf.ByteString;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.models.names.TrialRequest;
import io.rhizome.node.policy.access.AccessException;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.MetadataNames;
import io.rhizome.node.protocol.RequestHead;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.api.ServedModels;
import io.rhizome.node.serving.api.json.AttachedModel;
import io.rhizome.node.serving.api.openai.TextGeneration;
import io.rhizome.node.serving.dispatch.AttachedFrame;
import io.rhizome.node.serving.dispatch.InboundRequest;
import io.rhizome.node.serving.dispatch.tensors.TensorMessage;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.response.StreamHandle;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Converts a request of the Open Inference Protocol for any kind of model: see {@link #send}. */
final class TensorConverter implements Converter {
  private static final ByteString PROMPT = ByteString.copyFromUtf8(MetadataNames.PROMPT);
  private static final TensorMessage NOT_PARSED = TensorMessage.of(new byte[0]);

  private final IngressRequest request;
  private final Ingress.Dependencies parts;
  private final OpenInferenceRequests server;
  private final SampledResponses sampled;
  private final TensorBody body;
  private final @Nullable ResponseParts earlyParts;
  private Map<String, String> parameters = Map.of();
  private ModelMetadataResponse metadata = ModelMetadataResponse.getDefaultInstance();
  private TensorMessage message = NOT_PARSED;

  /** The attached server's model; null unless the request has files for it. */
  private @Nullable AttachedModel takerOfFiles;

  TensorConverter(
      IngressRequest request,
      OpenInferenceRequests server,
      SampledResponses sampled,
      TensorBody body,
      @Nullable ResponseParts earlyParts) {
    this.request = request;
    this.parts = request.parts;
    this.server = server;
    this.sampled = sampled;
    this.body = body;
    this.earlyParts = earlyParts;
  }

  /** A conversion reads the tensors too, which the body's own parser may have skipped. */
  @Override
  public boolean parsesMuch() {
    return body.isLarge()
        || (!request.takesTensors() && message.size() > ParserThreads.SMALL_BYTES);
  }

  @Override
  public void describeModel() throws MalformedException {
    Target target = request.target();
    ServedModels served = parts.served();
    boolean ofPipeline = request.isForPipeline();
    if (body.needsMetadata() && isForServer()) {
      request.steps.await(
          server.describeRecently(target, request.caller()), found -> metadata = found.metadata());
    } else if (body.needsMetadata()) {
      request.steps.await(
          ofPipeline ? served.metadata(target.model(), "") : served.metadata(target),
          found -> metadata = found);
    }
    if (body.needsParameters()) {
      request.steps.await(
          ofPipeline ? served.parameters(target.model(), "") : served.parameters(target),
          found -> parameters = found);
    }
  }

  private boolean isForServer() {
    return !request.isForPipeline()
        && parts.served().isOfOpenInferenceServer(request.target().model());
  }

  @Override
  public void parse() throws MalformedException, RefusedException {
    message = body.withParameters(parameters).read(request.target(), metadata);
  }

  /** Only a manifest identifies a GGUF model. Requests without a prompt never wait for one. */
  @Override
  public boolean mayBeForEngine() {
    return parts.served().isOfEngine(request.target().model()) || message.hasInput(PROMPT);
  }

  /**
   * An attached engine takes a frame only as a file. A server that does not describe its model gets
   * files as binary data.
   */
  @Override
  public void prepare() throws MalformedException {
    if (request.takesTensors()) {
      return;
    }
    AttachedFrame frame = body.frame();
    if (isForServer() && (frame != null || AttachedModel.hasFiles(message.bytes()))) {
      request.steps.await(
          server
              .describeRecently(request.target(), request.caller())
              .thenApply(Optional::of)
              .exceptionally(failure -> Optional.empty()),
          found -> takerOfFiles = found.orElse(null));
    }
    if (frame != null) {
      request.steps.await(
          frame
              .embedIn(message.bytes())
              .exceptionallyCompose(failure ->
                  CompletableFuture.failedFuture(
                      new RefusedException(AttachedFrame.errorOf(failure)))),
          whole -> message = TensorMessage.of(whole));
    }
  }

  @Override
  public StreamHandle send() throws MalformedException, RefusedException, AccessException {
    InboundRequest.ForModel input = new InboundRequest.ForModel(message, body.frame());
    if (request.isForPipeline()) {
      return request.sendToPipeline(input);
    }
    if (request.takesTensors()) {
      return request.sendToModel(input, request.deadlineNanos(), request.response);
    }
    return isForServer() ? sendAsJson() : sendAsPrompt();
  }

  /** Converts the request for an attached server of the Open Inference Protocol. */
  private StreamHandle sendAsJson() throws MalformedException, RefusedException {
    Target target = request.target();
    long version = request.serverVersion();
    Target answering = version == 0 ? target : new Target(target.model(), version, target.alias());
    EngineRequest json = server.request(target, version, message.bytes(), takerOfFiles);
    CollectedResponse response = collectResponse();
    response.respondWith(
        server.response(response, answering, RequestHead.idIn(message.bytes())),
        sampled.aroundTensors(request.response, request.request(json.body().length), message));
    return request.sendToServer(json, response);
  }

  /** Converts the request for a language model. */
  private StreamHandle sendAsPrompt() throws MalformedException, RefusedException, AccessException {
    parts.access().requireTokens(request.caller().tenant());
    TextGeneration.Prompt prompt = readPrompt();
    CollectedResponse response = collectResponse();
    TrialRequest trial = request.beginTrial();
    GenerationRun run =
        new GenerationRun(prompt.generation(), request.target(), trial, earlyParts, response);
    response.respondWith(run.lastResponse(), request.response);
    return request.sendToLanguageModel(prompt.request(), trial, run);
  }

  private CollectedResponse collectResponse() {
    return new CollectedResponse(
        parts.serving().inFlightBytes().hold(),
        parts.maxBytes(),
        request.call,
        parts.runtime()::nanos);
  }

  private TextGeneration.Prompt readPrompt() throws MalformedException, RefusedException {
    InFlightBytes.Hold hold = parts.serving().inFlightBytes().hold();
    try {
      RefusedException.reserveOrThrow(hold, message.size());
      return TextGeneration.read(request.target().model(), message.bytes(), parts.maxBytes(), hold);
    } finally {
      hold.release();
    }
  }
}
