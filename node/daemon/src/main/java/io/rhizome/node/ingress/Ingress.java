// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.ingress;

import com.google.protobuf.ByteString;
import io.rhizome.node.access.Access;
import io.rhizome.node.access.AccessException;
import io.rhizome.node.access.Caller;
import io.rhizome.node.api.RefusedException;
import io.rhizome.node.api.ServedModels;
import io.rhizome.node.api.openai.TaskRoute;
import io.rhizome.node.api.openai.TextGeneration;
import io.rhizome.node.engines.call.EngineRequest;
import io.rhizome.node.engines.call.StreamHandle;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.memory.InFlightBytes;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.RequestHead;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.runtime.ParserThreads;
import io.rhizome.node.serving.InboundRequest;
import io.rhizome.node.serving.InboundStream;
import io.rhizome.node.serving.Serving;
import io.rhizome.node.serving.names.ModelNames.Target;
import io.rhizome.node.serving.names.TrialRequest;
import io.rhizome.node.serving.reply.Reply;
import io.rhizome.node.serving.reply.StreamReply;
import io.rhizome.scheduler.prompts.Prompt;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The only way in for inference requests of clients and jobs. A protocol receives a body into
 * counted memory and writes the answer in its own format. Everything between happens here, in this
 * order:
 *
 * <ol>
 *   <li>The key is checked against the current policy.
 *   <li>The name is resolved, and the tenant's models and limits are checked.
 *   <li>The body is parsed, off the event loops if it is large.
 *   <li>The request gets its class and deadline, and joins a rollout's trial.
 *   <li>It is converted if its model speaks another protocol, and goes to {@link Serving}.
 *   <li>The tokens of its answer are charged.
 * </ol>
 *
 * <p>A refusal goes to the reply like any other error. Thread-safe; does not block an event loop.
 */
public final class Ingress {
  private static final ByteString PROMPT = ByteString.copyFromUtf8(TextGeneration.PROMPT);

  private final Dependencies parts;
  private final OpenInferenceRequests openInference;
  private final SampledReplies sampled = new SampledReplies();
  private volatile Map<String, ? extends ComposedModel> composed = Map.of();

  /**
   * The dependencies of the ingress.
   *
   * @param defaultTimeoutNanos the time limit of a request for tensors that sets none
   * @param idleTimeoutNanos the longest wait for an answer in the APIs for language models
   * @param maxBytes the size limit of a converted request or response
   */
  public record Dependencies(
      Access access,
      Serving serving,
      ServedModels served,
      ParserThreads threads,
      long defaultTimeoutNanos,
      long idleTimeoutNanos,
      int maxBytes) {}

  public Ingress(Dependencies parts) {
    this.parts = parts;
    this.openInference = new OpenInferenceRequests(parts);
  }

  /** Shows the sampler the requests that it wants, from now on. */
  public void sampleWith(TrafficSampler sampler) {
    sampled.setSampler(sampler);
  }

  /** Sets the composed models by name. The map must not change afterwards. */
  public void setComposedModels(Map<String, ? extends ComposedModel> byName) {
    composed = byName;
  }

  /**
   * Serves an encoded {@code ModelInferRequest}.
   *
   * @param timeoutNanos the time limit that the client set, or 0
   * @param earlyParts receives generated text as it comes; null if the client takes one response
   */
  public Cancellable infer(
      Sender sender,
      byte[] message,
      long timeoutNanos,
      @Nullable ResponseParts earlyParts,
      Reply reply) {
    EncodedBody body =
        new EncodedBody(message, timeoutNanos, parts.maxBytes(), parts.serving().inFlightBytes());
    try {
      body.reserve();
    } catch (RefusedException e) {
      reply.fail(e.error());
      return () -> {};
    }
    return infer(sender, body, earlyParts, reply);
  }

  /** Serves a request of the Open Inference Protocol with one response, by any kind of model. */
  public Cancellable infer(Sender sender, TensorBody body, Reply reply) {
    return infer(sender, body, null, reply);
  }

  private Cancellable infer(
      Sender sender, TensorBody body, @Nullable ResponseParts earlyParts, Reply reply) {
    EnteringRequest request = new EnteringRequest(parts, sender, body, reply::fail);
    EnteringRequest.Step<ModelMetadataResponse> send =
        model -> send(request, body.encode(request.target(), model), earlyParts, reply);
    request.admit(
        false,
        target -> {
          ComposedModel pipeline = composed.get(target.model());
          if (pipeline != null && target.version() <= 1 && request.calledAs().isEmpty()) {
            compose(request, body, pipeline, reply);
          } else if (body.needsMetadata()) {
            request.after(metadataFor(request, body), send);
          } else {
            send.run(ModelMetadataResponse.getDefaultInstance());
          }
        });
    return request.call::cancel;
  }

  private void compose(EnteringRequest request, TensorBody body, ComposedModel model, Reply reply)
      throws MalformedException {
    request.after(
        body.needsMetadata()
            ? parts.served().metadata(request.target().model(), "")
            : CompletableFuture.completedFuture(ModelMetadataResponse.getDefaultInstance()),
        metadata -> {
          byte[] message = body.encode(request.target(), metadata);
          Reply permitted = new PermittedReply(reply, request.handOver());
          request.call.set(
              model.serve(request.steps(), message, request.deadlineNanos(), permitted));
        });
  }

  /** Finds the metadata of the request's version, or moves it to a version that fits the body. */
  private CompletableFuture<ModelMetadataResponse> metadataFor(
      EnteringRequest request, TensorBody body) {
    Target first = request.target();
    return parts
        .served()
        .metadata(first)
        .thenCompose(
            model ->
                body.fits(model)
                    ? CompletableFuture.completedFuture(model)
                    : firstFitting(request, body, request.others().list().iterator(), model));
  }

  private CompletableFuture<ModelMetadataResponse> firstFitting(
      EnteringRequest request,
      TensorBody body,
      Iterator<Long> versions,
      ModelMetadataResponse otherwise) {
    if (!versions.hasNext()) {
      return CompletableFuture.completedFuture(otherwise);
    }
    Target other = new Target(request.target().model(), versions.next(), request.target().alias());
    return parts
        .served()
        .metadata(other)
        .thenCompose(
            model -> {
              if (!body.fits(model)) {
                return firstFitting(request, body, versions, otherwise);
              }
              request.retarget(other);
              return CompletableFuture.completedFuture(model);
            });
  }

  private void send(
      EnteringRequest request, byte[] message, @Nullable ResponseParts earlyParts, Reply reply) {
    String model = request.target().model();
    // Only a manifest identifies a GGUF model. Requests without a prompt never wait for one.
    if (!parts.served().isOfEngine(model) && !RequestHead.hasInput(message, PROMPT)) {
      serve(request, message, reply);
      return;
    }
    request.after(
        takesTensors(request.target()),
        tensors -> {
          if (tensors) {
            serve(request, message, reply);
          } else {
            // The conversion reads the tensors too, which the body's own parser may have skipped.
            request.parse(
                message.length > ParserThreads.SMALL_BYTES,
                message,
                whole -> convert(request, whole, earlyParts, reply));
          }
        });
  }

  private void serve(EnteringRequest request, byte[] message, Reply reply) {
    InboundRequest inbound = request.inbound(message);
    Reply client =
        sampled.around(new PermittedReply(reply, request.handOver()), inbound.request(), message);
    request.call.set(
        parts
            .serving()
            .serve(inbound, ShadowRun.around(client, parts, inbound.others().trial(), inbound)));
  }

  /** Converts a request for tensors to the protocol of an engine. */
  private void convert(
      EnteringRequest request, byte[] message, @Nullable ResponseParts earlyParts, Reply reply)
      throws MalformedException, RefusedException, AccessException {
    Target target = request.target();
    CollectedAnswer answer =
        new CollectedAnswer(parts.serving().inFlightBytes().hold(), parts.maxBytes(), request.call);
    TrialRequest trial = request.others().trial();
    if (parts.served().isOfOpenInferenceServer(target.model())) {
      long version = request.serverVersion();
      Target answering =
          version == 0 ? target : new Target(target.model(), version, target.alias());
      InboundStream inbound =
          request.inbound(openInference.request(target, version, message), request.deadlineNanos());
      answer.replyWith(
          openInference.response(answer, answering, RequestHead.idIn(message)),
          sampled.around(reply, inbound.request(), message));
      startStream(request, inbound, false, trial, answer);
    } else {
      parts.access().requireTokens(request.caller().tenant());
      TextGeneration.Prompt prompt = readPrompt(target, message);
      GenerationRun run = new GenerationRun(prompt.generation(), target, trial, earlyParts, answer);
      InboundStream inbound = request.inbound(prompt.request(), request.textDeadlineNanos());
      answer.replyWith(run.lastResponse(), reply);
      startStream(request, inbound, true, trial, run);
    }
  }

  private TextGeneration.Prompt readPrompt(Target target, byte[] message)
      throws MalformedException, RefusedException {
    InFlightBytes.Hold hold = parts.serving().inFlightBytes().hold();
    try {
      RefusedException.reserveOrThrow(hold, message.length);
      return TextGeneration.read(target.model(), message, parts.maxBytes(), hold);
    } finally {
      hold.release();
    }
  }

  private void startStream(
      EnteringRequest request,
      InboundStream inbound,
      boolean usesTokens,
      TrialRequest trial,
      StreamReply reply) {
    Prompt prompt =
        parts.serving().promptReader().read(inbound.message(), request.caller().tenant());
    request.call.set(
        parts.serving().stream(
            inbound.withPrompt(prompt),
            new AccountedStream(
                parts,
                inbound,
                usesTokens,
                request.handOver(),
                trial,
                usesTokens ? sampled.around(reply, inbound) : reply)));
  }

  /**
   * Serves a request in an engine's protocol. An engine answers it, or a model of the mesh's own if
   * its path is a {@link TaskRoute}.
   */
  public StreamHandle stream(Sender sender, StreamBody body, StreamReply reply) {
    EnteringRequest request = new EnteringRequest(parts, sender, body, reply::fail);
    request.admit(
        body.usesTokens(),
        target ->
            request.after(takesTensors(target), tensors -> stream(request, body, tensors, reply)));
    return request.call;
  }

  private void stream(EnteringRequest request, StreamBody body, boolean tensors, StreamReply reply)
      throws MalformedException, RefusedException {
    EngineRequest message = body.message();
    long deadlineNanos = body.usesTokens() ? request.textDeadlineNanos() : request.deadlineNanos();
    InboundStream inbound = request.inbound(message, deadlineNanos);
    TrialRequest trial = request.others().trial();
    if (!tensors) {
      startStream(request, inbound, body.usesTokens(), trial, reply);
      return;
    }
    Target target = request.target();
    TaskRoute route = TaskRoute.of(message, target.model());
    request.after(
        parts.served().metadata(target),
        model -> {
          TaskRun.Parsed run = TaskRun.read(parts, route, inbound, target, model);
          request.call.set(
              run.start(
                  trial,
                  sampled,
                  new AccountedStream(parts, inbound, true, request.handOver(), trial, reply)));
        });
  }

  private CompletableFuture<Boolean> takesTensors(Target target) {
    return parts.served().takesTensors(target.model(), target.version());
  }

  /** Returns the name of the model that a name or an alias stands for. */
  public String ownName(String name) {
    return parts.served().names().current(name, 0).model();
  }

  /** Returns a model's metadata. An attached server is asked in the caller's name. */
  public CompletableFuture<ModelMetadataResponse> metadata(
      String name, String version, Caller caller) throws MalformedException {
    Target target = parts.served().names().current(name, 0);
    return parts.served().isOfOpenInferenceServer(target.model())
        ? openInference.metadata(target, caller)
        : parts.served().metadata(name, version);
  }
}
