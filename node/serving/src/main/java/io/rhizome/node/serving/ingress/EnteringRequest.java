// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.base.error.ApiErrors;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.Timers;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.models.names.TrialRequest;
import io.rhizome.node.policy.access.Access.Permit;
import io.rhizome.node.policy.access.AccessException;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.api.VersionSuffix;
import io.rhizome.node.serving.api.continuation.KeptAnswer;
import io.rhizome.node.serving.dispatch.AttachedFrame;
import io.rhizome.node.serving.dispatch.InboundRequest;
import io.rhizome.node.serving.dispatch.InboundStream;
import io.rhizome.node.serving.dispatch.Overload;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.node.serving.dispatch.TraceContext;
import io.rhizome.node.serving.dispatch.reply.StreamReply;
import io.rhizome.node.serving.dispatch.stats.RequestCounters.ModelKey;
import io.rhizome.node.serving.engine.DeferredCall;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.prompts.Prompt;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The guards that all requests pass, and what they find out, until {@link Serving} takes the
 * request over or it is refused. Its methods run one at a time, on any thread.
 */
final class EnteringRequest {
  /** The handle of the sender, which exists before the request runs. */
  final DeferredCall call = new DeferredCall();

  private final Ingress.Dependencies parts;
  private final SampledReplies sampled;
  private final Sender sender;
  private final IngressBody body;
  private final Consumer<ServingError> onRefused;
  private final long arrivedNanos;

  /** The timers of the event loop on which the request arrived. */
  private final Timers timers;

  private Caller caller = new Caller("", "", null);
  private RequestHints hints = RequestHints.OF_JOBS;
  private IngressBody.Name name = new IngressBody.Name("", 0);
  private Target target = new Target("", 0);
  private long serverVersion;
  private Permit permit = () -> {};

  EnteringRequest(
      Ingress.Dependencies parts,
      SampledReplies sampled,
      Sender sender,
      IngressBody body,
      Consumer<ServingError> onRefused) {
    this.parts = parts;
    this.sampled = sampled;
    this.sender = sender;
    this.body = body;
    this.onRefused = onRefused;
    arrivedNanos = parts.runtime().nanos();
    this.timers = parts.threads().loops().timers();
  }

  /** Checks the key against the current policy, and sheds work that no port has seen. */
  void identify() throws AccessException, MalformedException, RefusedException {
    if (sender instanceof Sender.Client client) {
      caller = client.credentials().require(Permission.INFER);
      hints = RequestHints.of(client.priority(), client.affinity());
    } else if (sender instanceof Sender.JobItem item) {
      caller = new Caller(item.tenant(), item.origin(), null);
    } else if (sender instanceof Sender.Step step) {
      caller = step.caller();
      hints = step.hints();
    }
    if (!(sender instanceof Sender.Client) && calledAs().isEmpty()) {
      ServingError behind = Overload.shed(timers, hints.priority(), caller.tenant());
      if (behind != null) {
        throw new RefusedException(behind);
      }
    }
  }

  /** Returns the name of the called pipeline whose step this request is, or an empty one. */
  String calledAs() {
    return sender instanceof Sender.Step step ? step.calledAs() : "";
  }

  /** Returns the sender of the steps of the pipeline that this request calls. */
  Sender.Step steps() {
    String readBy = sender instanceof Sender.Step step ? step.readBy() : "";
    return new Sender.Step(caller, hints, target.names().get(0), readBy, trace());
  }

  /** Returns the target as policy sees it: the name of a pipeline is an alias of its steps. */
  private Target governedTarget() {
    return sender instanceof Sender.Step step ? target.orAlias(step.pipeline()) : target;
  }

  /** Reads the name. A leaf must know the far models to tell a version from an engine's tag. */
  void readName(RequestSteps steps) throws MalformedException, RefusedException {
    name = body.name();
    List<String> candidates = VersionSuffix.candidates(name.model());
    if (!candidates.isEmpty() && parts.served().far().mayExist()) {
      steps.await(
          CompletableFuture.allOf(
              candidates.stream()
                  .map(model -> parts.served().far().findModel(model, 0))
                  .toArray(CompletableFuture<?>[]::new)),
          none -> {});
    }
  }

  /** Resolves the name, and checks that the tenant may use the model. */
  void resolve() throws MalformedException, RefusedException, AccessException {
    ModelKey asked = VersionSuffix.read(parts.served(), name.model(), name.version());
    boolean bySuffix = asked.version() != name.version();
    // Such a server counts its own versions. The mesh knows its model only as version 1.
    boolean ofServer =
        (bySuffix || asked.version() > EngineResidency.VERSION)
            && parts.served().isOfOpenInferenceServer(asked.model());
    serverVersion = ofServer ? asked.version() : 0;
    name = new IngressBody.Name(asked.model(), ofServer ? 0 : asked.version());
    target =
        names()
            .resolve(name.model(), name.version(), parts.runtime().random())
            .orElseThrow(
                () ->
                    new RefusedException(
                        ErrorCode.UNKNOWN_MODEL,
                        "policy does not give the name '%s' to version %d"
                            .formatted(asked.model(), asked.version())));
    try {
      parts.access().requireModel(caller.tenant(), governedTarget().names());
    } catch (AccessException e) {
      parts.serving().counters().addFailed(e.error().code());
      throw e;
    }
  }

  /**
   * Counts the request against its tenant's limits, unless a job or a called pipeline already
   * counts.
   */
  void admit() throws AccessException {
    if (!(sender instanceof Sender.JobItem) && calledAs().isEmpty()) {
      permit = parts.access().admit(caller);
    }
  }

  /**
   * Makes the next step wait for what this node has yet to learn: the version of a name, and at a
   * leaf the holders of a model that only other leaves serve.
   */
  void findFarHolders(RequestSteps steps) {
    CompletableFuture<Void> found = whenHoldersFound();
    boolean byName = name.version() == 0 && !parts.served().isOfEngine(target.model());
    if (byName && !(found.isDone() && names().whenKnown(target.model()).isDone())) {
      steps.await(
          found
              .thenCompose(none -> names().whenKnown(target.model()))
              .thenCompose(none -> resolveAgain()),
          none -> {});
    } else if (!found.isDone()) {
      steps.await(found, none -> {});
    }
  }

  /** The tenant's right was checked for one model, so only the version may change. */
  private CompletableFuture<Void> resolveAgain() {
    target =
        names()
            .resolve(name.model(), 0, parts.runtime().random())
            .filter(again -> again.model().equals(target.model()))
            .orElse(target);
    return whenHoldersFound();
  }

  private CompletableFuture<Void> whenHoldersFound() {
    return parts.served().far().mayExist()
        ? parts.serving().findFarHolders(hints.request(governedTarget(), 0, caller))
        : CompletableFuture.completedFuture(null);
  }

  CompletableFuture<Boolean> takesTensors() {
    return parts.served().takesTensors(target.model(), target.version());
  }

  /** Passes the request on to an engine, and accounts for its answer. */
  void stream(InboundStream inbound, boolean usesTokens, TrialRequest trial, StreamReply reply) {
    Prompt prompt = parts.serving().promptReader().read(inbound.message(), caller.tenant());
    call.set(
        parts.serving().stream(
            inbound.withPrompt(prompt),
            KeptAnswer.of(inbound.message(), parts.serving().keptBytes()),
            new AccountedStream(
                parts,
                inbound,
                usesTokens,
                handOver(),
                trial,
                usesTokens ? sampled.around(reply, inbound) : reply)));
  }

  void refuse(Throwable failure) {
    handOver().end();
    ServingError error = ApiErrors.of(failure);
    parts.serving().counters().reportFailure(target.model(), error.code());
    onRefused.accept(error);
  }

  /** Releases the body, and passes the duty to end the tenant's permit to the caller. */
  Permit handOver() {
    body.release();
    Permit held = permit;
    permit = () -> {};
    return held;
  }

  Caller caller() {
    return caller;
  }

  Target target() {
    return target;
  }

  /** Returns the version to ask a server of the Open Inference Protocol for; 0 for its default. */
  long serverVersion() {
    return serverVersion;
  }

  /** Begins the request's part in a rollout's trial. One that names its version takes none. */
  TrialRequest beginTrial() {
    return name.version() == 0 ? names().beginTrial(target) : TrialRequest.NONE;
  }

  private ModelNames names() {
    return parts.served().names();
  }

  /** Returns the deadline of a request for tensors. */
  long deadlineNanos() {
    long usual =
        sender instanceof Sender.JobItem item ? item.timeoutNanos() : parts.defaultTimeoutNanos();
    return arrivedNanos + (body.timeoutNanos() == 0 ? usual : body.timeoutNanos());
  }

  /** Returns the deadline of generated text, which has none unless the client set one. */
  long textDeadlineNanos() {
    return body.timeoutNanos() == 0 ? Long.MAX_VALUE : deadlineNanos();
  }

  InboundRequest inbound(byte[] message, @Nullable AttachedFrame frame) {
    int bytes = message.length + (frame == null ? 0 : frame.linkBytes());
    return new InboundRequest(
        message, request(bytes), deadlineNanos(), timers, trace(), beginTrial(), frame);
  }

  InboundStream inbound(EngineRequest message, long deadlineNanos) {
    return new InboundStream(
        message, request(message.body().length), deadlineNanos, timers, trace());
  }

  private Request request(int bytes) {
    Request request = hints.request(governedTarget(), bytes, caller);
    return sender instanceof Sender.JobItem item
        ? request.withPath(request.path().withTried(item.avoided().apply(request)))
        : request;
  }

  private @Nullable TraceContext trace() {
    if (sender instanceof Sender.Step step) {
      return step.trace();
    }
    return sender instanceof Sender.Client client ? client.trace() : null;
  }
}
