// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import com.google.protobuf.ByteString;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.models.names.TrialRequest;
import io.rhizome.node.policy.access.AccessException;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.MetadataNames;
import io.rhizome.node.protocol.RequestHead;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.api.json.AttachedModel;
import io.rhizome.node.serving.api.openai.TextGeneration;
import io.rhizome.node.serving.dispatch.AttachedFrame;
import io.rhizome.node.serving.dispatch.InboundRequest;
import io.rhizome.node.serving.dispatch.InboundStream;
import io.rhizome.node.serving.dispatch.reply.Reply;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The way of one request of the Open Inference Protocol, to any kind of model: see {@link #run}.
 */
final class TensorIngress {
  private static final ByteString PROMPT = ByteString.copyFromUtf8(MetadataNames.PROMPT);
  private static final byte[] NOT_ENCODED = {};

  private final Ingress.Dependencies parts;
  private final OpenInferenceRequests server;
  private final SampledReplies sampled;
  private final Map<String, ? extends ComposedModel> composed;
  private final TensorBody body;
  private final @Nullable ResponseParts earlyParts;
  private final Reply reply;
  private final EnteringRequest request;
  private final RequestSteps steps;

  private @Nullable ComposedModel pipeline;
  private Map<String, String> parameters = Map.of();
  private ModelMetadataResponse metadata = ModelMetadataResponse.getDefaultInstance();
  private byte[] message = NOT_ENCODED;
  private boolean takesTensors = true;

  /** The attached server's model; null unless the request has files for it. */
  private @Nullable AttachedModel takerOfFiles;

  TensorIngress(
      Ingress.Dependencies parts,
      OpenInferenceRequests server,
      SampledReplies sampled,
      Map<String, ? extends ComposedModel> composed,
      Sender sender,
      TensorBody body,
      @Nullable ResponseParts earlyParts,
      Reply reply) {
    this.parts = parts;
    this.server = server;
    this.sampled = sampled;
    this.composed = composed;
    this.body = body;
    this.earlyParts = earlyParts;
    this.reply = reply;
    request = new EnteringRequest(parts, sampled, sender, body, reply::fail);
    steps = new RequestSteps(parts.threads(), this::parsesMuch, request::refuse);
  }

  Cancellable run() {
    steps.run(
        request::identify,
        () -> request.readName(steps),
        request::resolve,
        request::admit,
        this::findFarHolders,
        this::findModel,
        this::findParameters,
        this::encode,
        this::findProtocol,
        this::embedFrame,
        this::findEncodingOfFiles,
        this::send);
    return request.call::cancel;
  }

  /** A conversion reads the tensors too, which the body's own parser may have skipped. */
  private boolean parsesMuch() {
    return body.isLarge() || (!takesTensors && message.length > ParserThreads.SMALL_BYTES);
  }

  private void findFarHolders() {
    if (!composed.containsKey(request.target().model())) {
      request.findFarHolders(steps);
    }
  }

  /** Finds the pipeline that the name stands for, and the metadata that the body needs. */
  private void findModel() throws MalformedException {
    Target target = request.target();
    if (target.version() <= 1 && request.calledAs().isEmpty()) {
      pipeline = composed.get(target.model());
    }
    if (body.needsMetadata() && isForServer()) {
      steps.await(
          server.describeRecently(target, request.caller()), found -> metadata = found.metadata());
    } else if (body.needsMetadata()) {
      steps.await(
          pipeline == null
              ? parts.served().metadata(target)
              : parts.served().metadata(target.model(), ""),
          found -> metadata = found);
    }
  }

  private void findParameters() throws MalformedException {
    if (body.needsParameters()) {
      Target target = request.target();
      steps.await(
          pipeline == null
              ? parts.served().parameters(target)
              : parts.served().parameters(target.model(), ""),
          found -> parameters = found);
    }
  }

  private void encode() throws MalformedException, RefusedException {
    message = body.withParameters(parameters).encode(request.target(), metadata);
  }

  /** Only a manifest identifies a GGUF model. Requests without a prompt never wait for one. */
  private void findProtocol() {
    if (pipeline == null
        && (parts.served().isOfEngine(request.target().model())
            || RequestHead.hasInput(message, PROMPT))) {
      steps.await(request.takesTensors(), found -> takesTensors = found);
    }
  }

  /** An attached engine takes a frame only as a file. */
  private void embedFrame() {
    AttachedFrame frame = body.frame();
    if (frame != null && !takesTensors) {
      steps.await(
          frame
              .embedIn(message)
              .exceptionallyCompose(
                  failure ->
                      CompletableFuture.failedFuture(
                          new RefusedException(AttachedFrame.errorOf(failure)))),
          whole -> message = whole);
    }
  }

  private boolean isForServer() {
    return pipeline == null && parts.served().isOfOpenInferenceServer(request.target().model());
  }

  /** A server that does not describe its model gets files as binary data. */
  private void findEncodingOfFiles() throws MalformedException {
    if (!takesTensors && isForServer() && AttachedModel.hasFiles(message)) {
      steps.await(
          server
              .describeRecently(request.target(), request.caller())
              .thenApply(Optional::of)
              .exceptionally(failure -> Optional.empty()),
          found -> takerOfFiles = found.orElse(null));
    }
  }

  private void send() throws MalformedException, RefusedException, AccessException {
    if (pipeline != null) {
      Reply permitted = new PermittedReply(reply, request.handOver());
      request.call.set(
          pipeline.serve(
              request.steps(), message, body.frame(), request.deadlineNanos(), permitted));
    } else if (takesTensors) {
      sendAsItIs();
    } else if (isForServer()) {
      sendToServer();
    } else {
      sendAsPrompt();
    }
  }

  private void sendAsItIs() {
    InboundRequest inbound = request.inbound(message, body.frame());
    Reply client = sampled.around(new PermittedReply(reply, request.handOver()), inbound);
    Reply compared = ShadowRun.around(client, parts, inbound.trial(), inbound);
    request.call.set(
        parts.serving().serve(inbound, TruncationGuard.around(compared, parts, inbound)));
  }

  /** Converts the request for an attached server of the Open Inference Protocol. */
  private void sendToServer() throws MalformedException, RefusedException {
    Target target = request.target();
    CollectedAnswer answer = collectAnswer();
    TrialRequest trial = request.beginTrial();
    long version = request.serverVersion();
    Target answering = version == 0 ? target : new Target(target.model(), version, target.alias());
    InboundStream inbound =
        request.inbound(
            server.request(target, version, message, takerOfFiles), request.deadlineNanos());
    answer.replyWith(
        server.response(answer, answering, RequestHead.idIn(message)),
        sampled.around(reply, inbound.request(), message));
    request.stream(inbound, false, trial, answer);
  }

  /** Converts the request for a language model. */
  private void sendAsPrompt() throws MalformedException, RefusedException, AccessException {
    Target target = request.target();
    CollectedAnswer answer = collectAnswer();
    TrialRequest trial = request.beginTrial();
    parts.access().requireTokens(request.caller().tenant());
    TextGeneration.Prompt prompt = readPrompt(target);
    GenerationRun run = new GenerationRun(prompt.generation(), target, trial, earlyParts, answer);
    InboundStream inbound = request.inbound(prompt.request(), request.textDeadlineNanos());
    answer.replyWith(run.lastResponse(), reply);
    request.stream(inbound, true, trial, run);
  }

  private CollectedAnswer collectAnswer() {
    return new CollectedAnswer(
        parts.serving().inFlightBytes().hold(),
        parts.maxBytes(),
        request.call,
        parts.runtime()::nanos);
  }

  private TextGeneration.Prompt readPrompt(Target target)
      throws MalformedException, RefusedException {
    InFlightBytes.Hold hold = parts.serving().inFlightBytes().hold();
    try {
      RefusedException.reserveOrThrow(hold, message.length);
      return TextGeneration.read(target.model(), message, parts.maxBytes(), hold);
    } finally {
      hold.release();
    }
  }
}
