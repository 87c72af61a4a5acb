// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.models.names.TrialRequest;
import io.rhizome.node.policy.access.AccessException;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.api.openai.TaskRoute;
import io.rhizome.node.serving.dispatch.InboundStream;
import io.rhizome.node.serving.dispatch.reply.StreamReply;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.StreamHandle;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The way of one request in an engine's protocol: see {@link #run}. */
final class StreamIngress {
  private final Ingress.Dependencies parts;
  private final SampledReplies sampled;
  private final StreamBody body;
  private final StreamReply reply;
  private final EnteringRequest request;
  private final RequestSteps steps;

  private boolean takesTensors;
  private @Nullable Parsed parsed;
  private ModelMetadataResponse metadata = ModelMetadataResponse.getDefaultInstance();

  /**
   * The request, once its body is read.
   *
   * @param task the task of a model in a node that answers it; null if an engine does
   */
  private record Parsed(InboundStream inbound, TrialRequest trial, @Nullable TaskRoute task) {}

  StreamIngress(
      Ingress.Dependencies parts,
      SampledReplies sampled,
      Sender sender,
      StreamBody body,
      StreamReply reply) {
    this.parts = parts;
    this.sampled = sampled;
    this.body = body;
    this.reply = reply;
    request = new EnteringRequest(parts, sampled, sender, body, reply::fail);
    steps = new RequestSteps(parts.threads(), body::isLarge, request::refuse);
  }

  StreamHandle run() {
    steps.run(
        request::identify,
        () -> request.readName(steps),
        request::resolve,
        this::requireTokens,
        request::admit,
        () -> request.findFarHolders(steps),
        this::findProtocol,
        this::parse,
        this::send);
    return request.call;
  }

  private void requireTokens() throws AccessException {
    if (body.usesTokens()) {
      parts.access().requireTokens(request.caller().tenant());
    }
  }

  private void findProtocol() {
    steps.await(request.takesTensors(), found -> takesTensors = found);
  }

  private void parse() throws MalformedException, RefusedException {
    EngineRequest message = body.message();
    long deadlineNanos = body.usesTokens() ? request.textDeadlineNanos() : request.deadlineNanos();
    InboundStream inbound = request.inbound(message, deadlineNanos);
    if (message.continues() && !parts.serving().mayContinue(inbound.request())) {
      throw new MalformedException("the answer is not continued: a Route turns it off");
    }
    parsed =
        new Parsed(
            inbound,
            request.beginTrial(),
            takesTensors ? TaskRoute.of(message, request.target().model()) : null);
    if (takesTensors) {
      steps.await(parts.served().metadata(request.target()), found -> metadata = found);
    }
  }

  private void send() throws MalformedException, RefusedException {
    InboundStream inbound = Objects.requireNonNull(parsed).inbound();
    TrialRequest trial = parsed.trial();
    TaskRoute task = parsed.task();
    if (task == null) {
      request.stream(inbound, body.usesTokens(), trial, reply);
    } else {
      TaskRun.Parsed run = TaskRun.read(parts, task, inbound, request.target(), metadata);
      request.call.set(
          run.start(
              trial,
              sampled,
              new AccountedStream(parts, inbound, true, request.handOver(), trial, reply)
                  .ofTask()));
    }
  }
}
