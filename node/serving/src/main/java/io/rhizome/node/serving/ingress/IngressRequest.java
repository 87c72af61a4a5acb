// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.base.error.ApiErrors;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.Timers;
import io.rhizome.node.executor.example.VectorProbe;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.models.names.TrialRequest;
import io.rhizome.node.policy.access.AccessException;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.policy.resources.FallbackSpec;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.reports.App;
import io.rhizome.node.serving.api.VersionSuffix;
import io.rhizome.node.serving.api.continuation.KeptResponse;
import io.rhizome.node.serving.dispatch.AttachedFrame;
import io.rhizome.node.serving.dispatch.InboundRequest;
import io.rhizome.node.serving.dispatch.Overload;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.node.serving.dispatch.TraceContext;
import io.rhizome.node.serving.dispatch.stats.RequestCounters.ModelKey;
import io.rhizome.node.serving.engine.EnginePaths;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.PromptSize;
import io.rhizome.node.serving.engine.RequestBody;
import io.rhizome.node.serving.engine.ResponseOrigin;
import io.rhizome.node.serving.response.Arrival;
import io.rhizome.node.serving.response.DeferredCall;
import io.rhizome.node.serving.response.RequestStats;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import io.rhizome.scheduler.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One request on its way in. {@link #run} lists the steps until {@link Serving} takes it over or it
 * is refused. They run one at a time, on any thread.
 */
final class IngressRequest {
  private static final int BYTES_PER_TOKEN = 4;

  final Ingress.Dependencies parts;
  final RequestSteps steps;
  final RequestStats stats;

  /** The way back to the sender. */
  final ResponseListener response;

  /** The handle of the sender, which exists before the request runs. */
  final DeferredCall call = new DeferredCall();

  private final SampledResponses sampled;
  private final Sender sender;
  private final IngressBody body;
  private final Converter converter;

  /** The timers of the event loop on which the request arrived. */
  final Timers timers;

  private final Function<IngressRequest, Converter> converters;
  private final AccountedResponse accounts;

  /** Null unless this is the request for one model of a name with a fallback. */
  private final FallbackRun.@Nullable Choice choice;

  private Caller caller = new Caller("", "", null);
  private RequestHints hints = RequestHints.OF_JOBS;
  private IngressBody.Name name = new IngressBody.Name("", 0);
  private Target target = new Target("", 0);
  private long serverVersion;
  private @Nullable ComposedModel pipeline;
  private boolean takesTensors = true;

  IngressRequest(
      Ingress.Dependencies parts,
      SampledResponses sampled,
      Sender sender,
      IngressBody body,
      Function<IngressRequest, Converter> converters,
      ResponseListener client) {

    this.parts = parts;
    this.sampled = sampled;
    this.sender = sender;
    this.body = body;
    stats = new RequestStats(parts.runtime().nanos());
    accounts = new AccountedResponse(parts, stats, sender, client);
    response = accounts;
    choice = null;
    this.converters = converters;
    timers = parts.threads().loops().timers();
    converter = converters.apply(this);
    steps = new RequestSteps(parts.threads(), converter::parsesMuch, this::onRefused);
  }

  /** Creates the request for one of the models that may answer {@code root}. */
  private IngressRequest(IngressRequest root, FallbackRun.Choice choice) {
    this.choice = choice;
    parts = root.parts;
    sampled = root.sampled;
    sender = root.sender;
    body = root.body;
    converters = root.converters;
    accounts = root.accounts;
    timers = root.timers;
    caller = root.caller;
    hints = root.hints;
    name = choice.isFirst() ? root.name : new IngressBody.Name(choice.model, 0);
    target =
        choice.isFirst()
            ? root.target
            : parts
                .served()
                .names()
                .resolve(choice.model, 0, parts.runtime().random())
                .orElseThrow();
    stats = choice.stats;
    stats.setModel(target.model());
    response = choice;
    converter = converters.apply(this);
    steps = new RequestSteps(parts.threads(), converter::parsesMuch, this::onRefused);
  }

  /**
   * Starts the request.
   *
   * @param pipelines the names that it may call like models
   * @param warming see {@link FallbackRun}
   */
  StreamHandle run(Map<String, ? extends ComposedModel> pipelines, Set<String> warming) {
    steps.run(
        this::identify,
        this::readName,
        this::resolve,
        this::admit,
        () -> chooseModels(pipelines, warming));
    return call;
  }

  private void askModel(Map<String, ? extends ComposedModel> pipelines) {
    steps.run(
        () -> findHolders(pipelines),
        this::requireSameVectors,
        converter::describeModel,
        converter::parse,
        this::findProtocol,
        converter::prepare,
        () -> call.set(converter.send()));
  }

  /** A job can wait for its model, and a request that names a version wants that one. */
  private void chooseModels(Map<String, ? extends ComposedModel> pipelines, Set<String> warming) {
    FallbackSpec fallback = names().fallback(name.model());
    boolean mayFallBack =
        !fallback.models().isEmpty()
            && (sender instanceof Sender.Client || sender instanceof Sender.Step)
            && name.version() == 0
            && serverVersion == 0
            && !pipelines.containsKey(target.model());
    if (!mayFallBack) {
      askModel(pipelines);
      return;
    }
    List<String> allowed = new ArrayList<>();
    List<String> skipped = new ArrayList<>();
    for (String model : fallback.models()) {
      whySkipped(model).ifPresentOrElse(skipped::add, () -> allowed.add(model));
    }
    FallbackRun run =
        new FallbackRun(this, body, new FallbackSpec(allowed, fallback.after()), skipped, warming);
    run.start();
    call.set(run);
  }

  /**
   * Says why this request may not go to a fallback; empty if it may. The right to a name gives none
   * to its fallback, so the reason does not name a model that the tenant may not know.
   */
  private Optional<String> whySkipped(String model) {
    try {
      parts.access().requireModel(caller.tenant(), List.of(model));
    } catch (AccessException e) {
      return Optional.of(
          e.reason() == AccessException.Reason.STALE_POLICY
              ? "this node's copy of policy is too old for that model"
              : "the tenant may not use that model; an operator can add it to the Tenant's spec.models");
    }
    return aliasOfFallback(model).isPresent()
        ? Optional.empty()
        : Optional.of(
            "both the pipeline and the step's name have Routes that '%s' lacks".formatted(model));
  }

  /**
   * Returns the second name under which routes judge a fallback. A pipeline's step has a third
   * name, so it falls back only if the routes for one of them add nothing.
   */
  private Optional<String> aliasOfFallback(String model) {
    String asked = choice == null ? name.model() : choice.asked();
    String ofPipeline = sender instanceof Sender.Step step ? step.pipeline() : "";
    if (ofPipeline.isEmpty() || addsNoRule(ofPipeline, model)) {
      return Optional.of(asked);
    }
    return Optional.of(ofPipeline).filter(second -> addsNoRule(asked, model));
  }

  private boolean addsNoRule(String alias, String model) {
    Request plain = hints.request(new Target(model, 0), 0, caller);
    return parts.serving().haveSameRules(plain, plain.withAlias(alias));
  }

  /** Starts the request for one model of a {@link FallbackRun}. */
  StreamHandle ask(FallbackRun.Choice next) {
    IngressRequest request = new IngressRequest(this, next);
    request.askModel(Map.of());
    return request.call;
  }

  /** Makes the statistics of one model's request those of the whole request. */
  void accountFor(RequestStats chosen) {
    accounts.setStats(chosen);
  }

  /** Refuses a stored fallback that is an embedder, unless it gives the vectors of the name. */
  private void requireSameVectors() {
    if (isFallback() && !parts.served().isOfEngine(target.model())) {
      steps.await(
          parts
              .served()
              .manifestOf(target)
              .thenCompose(model ->
                  checkVectors(VectorProbe.embeds(model))
                      .map(CompletableFuture::<Void>failedFuture)
                      .orElse(CompletableFuture.completedFuture(null))),
          none -> {});
    }
  }

  private Optional<RefusedException> checkVectors(boolean embeds) {
    return choice == null || choice.isFirst() || !embeds
        ? Optional.empty()
        : names()
            .checkVectors(choice.first(), target, true)
            .map(why -> new RefusedException(ErrorCode.UNAVAILABLE, why));
  }

  private boolean isFallback() {
    return choice != null && !choice.isFirst();
  }

  /** Returns the request in an engine's API, as this request's model gets it. */
  EngineRequest readMessage(StreamBody source) throws MalformedException, RefusedException {
    EngineRequest message = choice == null ? source.message() : choice.message(source);
    Optional<RefusedException> otherVectors =
        checkVectors(isFallback() && EnginePaths.embeds(message));
    if (otherVectors.isPresent()) {
      throw otherVectors.get();
    }
    return message;
  }

  /** Checks the key against the current policy, and sheds work that no port has seen. */
  private void identify() throws AccessException, MalformedException, RefusedException {
    if (sender instanceof Sender.Client client) {
      stats.setArrival(client.arrival());
      caller = client.credentials().require(Permission.INFER);
      hints = RequestHints.of(client.priority(), client.affinity());
    } else if (sender instanceof Sender.JobItem item) {
      caller = new Caller(item.tenant(), item.origin(), null);
      stats.setKeylessName(App.JOBS);
    } else if (sender instanceof Sender.Step step) {
      caller = step.caller();
      hints = step.hints();
      stats.setArrival(new Arrival(step.requestId(), stats.arrivedNanos()));
      stats.setKeylessName(step.readBy().isEmpty() ? App.NO_KEY : App.PIPELINES);
    } else if (sender instanceof Sender.Bench bench) {
      caller = bench.caller();
      stats.setKeylessName(App.BENCH.name());
    }
    stats.setCaller(caller, hints.priority());
    if (!(sender instanceof Sender.Client) && calledAs().isEmpty()) {
      ServingError behind = Overload.shed(timers, hints.priority(), caller.tenant());
      if (behind != null) {
        throw new RefusedException(behind);
      }
    }
  }

  /** Returns the name of the called pipeline whose step this request is, or an empty one. */
  private String calledAs() {
    return sender instanceof Sender.Step step ? step.calledAs() : "";
  }

  /** Returns the target as policy sees it: the name of a pipeline is an alias of its steps. */
  private Target governedTarget() {
    if (choice != null && !choice.isFirst()) {
      return target.orAlias(aliasOfFallback(target.model()).orElse(choice.asked()));
    }
    return sender instanceof Sender.Step step ? target.orAlias(step.pipeline()) : target;
  }

  /** Reads the name. A leaf must know the far models to tell a version from an engine's tag. */
  private void readName() throws MalformedException, RefusedException {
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
  private void resolve() throws MalformedException, RefusedException, AccessException {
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
            .orElseThrow(() ->
                new RefusedException(
                    ErrorCode.UNKNOWN_MODEL,
                    "policy does not give the name '%s' to version %d"
                        .formatted(asked.model(), asked.version())));
    stats.setModel(target.model());
    try {
      parts.access().requireModel(caller.tenant(), governedTarget().names());
    } catch (AccessException e) {
      parts.serving().counters().addFailed(e.error().code());
      throw e;
    }
  }

  /** Checks the tenant's limits. A job or a called pipeline already counts as a running request. */
  private void admit() throws AccessException {
    if (body.usesTokens()) {
      parts.access().requireTokens(caller.tenant());
    }
    if (!(sender instanceof Sender.JobItem) && calledAs().isEmpty()) {
      accounts.keep(parts.access().admit(caller));
    }
  }

  /**
   * Makes the next step wait for what this node has yet to learn: the version of a name, and at a
   * leaf the holders of a model that only other leaves serve.
   */
  private void findHolders(Map<String, ? extends ComposedModel> pipelines) {
    if (pipelines.containsKey(target.model())) {
      pipeline =
          target.version() <= 1 && calledAs().isEmpty() ? pipelines.get(target.model()) : null;
      return;
    }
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

  private void findProtocol() {
    if (pipeline == null && converter.mayBeForEngine()) {
      steps.await(
          parts.served().takesTensors(target.model(), target.version()),
          found -> takesTensors = found);
    }
  }

  /** Passes the request on to the pipeline that its name stands for. */
  StreamHandle sendToPipeline(InboundRequest.ForModel input) {
    String readBy = sender instanceof Sender.Step step ? step.readBy() : "";
    Sender.Step ofSteps =
        new Sender.Step(caller, hints, target.names().get(0), readBy, trace(), stats.requestId());
    long deadlineNanos = deadlineNanos();
    stats.setOfPipeline();
    body.release();
    return Objects.requireNonNull(pipeline).serve(ofSteps, input, deadlineNanos, response)::cancel;
  }

  /** Passes the request on to a model in a node. */
  StreamHandle sendToModel(
      InboundRequest.ForModel input, long deadlineNanos, ResponseListener listener) {
    AttachedFrame frame = input.frame();
    int bytes = input.message().size() + (frame == null ? 0 : frame.linkBytes());
    InboundRequest inbound = handOver(input, bytes, deadlineNanos, beginTrial());
    ResponseListener compared =
        ShadowRun.around(sampled.aroundTensors(listener, inbound), parts, inbound);
    return serve(inbound, TruncationGuard.around(compared, parts, inbound));
  }

  /** Passes the request on to an engine that runs a language model, and charges its tokens. */
  StreamHandle sendToLanguageModel(
      EngineRequest message, TrialRequest trial, ResponseListener listener) {
    // The size of a form's files says nothing about tokens.
    int promptBytes =
        RequestBody.isForm(message.headers()) ? 0 : PromptSize.textBytes(message.body());
    stats.setCharge(chargeOf(message), promptBytes / BYTES_PER_TOKEN);
    stats.readTokens();
    // Generated text has no deadline unless the client set one.
    long deadlineNanos = body.timeoutNanos() == 0 ? Long.MAX_VALUE : deadlineNanos();
    InboundRequest inbound =
        handOver(forEngine(message), message.body().length, deadlineNanos, trial);
    if (choice != null
        && inbound.maxWaitNanos() != Long.MAX_VALUE
        && body instanceof StreamBody stream
        && stream.isStreamed()
        && parts.serving().mayRepeat(inbound.request())) {
      choice.expectHeadWithin(inbound.maxWaitNanos());
    }
    return serve(inbound, sampled.aroundStream(listener, inbound));
  }

  private static RequestStats.Charge chargeOf(EngineRequest message) {
    if (ResponseOrigin.isStoredPath(message.path())) {
      return RequestStats.Charge.BACKGROUND_WORK;
    }
    return EnginePaths.generatesText(message)
        ? RequestStats.Charge.INPUT_AND_OUTPUT
        : RequestStats.Charge.INPUT;
  }

  /** Passes the request on to an attached server of the Open Inference Protocol. */
  StreamHandle sendToServer(EngineRequest message, ResponseListener listener) {
    return serve(
        handOver(forEngine(message), message.body().length, deadlineNanos(), beginTrial()),
        listener);
  }

  private StreamHandle serve(InboundRequest inbound, ResponseListener listener) {
    return sender instanceof Sender.Bench
        ? parts.serving().serveUncounted(inbound, listener)
        : parts.serving().serve(inbound, listener);
  }

  private InboundRequest.ForEngine forEngine(EngineRequest message) {
    return new InboundRequest.ForEngine(
        message,
        parts.serving().promptReader().read(message, caller.tenant()),
        KeptResponse.of(message, parts.serving().keptBytes()));
  }

  /** Releases the body, whose content {@link Serving} counts from now on. */
  private InboundRequest handOver(
      InboundRequest.Content content, int bytes, long deadlineNanos, TrialRequest trial) {
    Request request = request(bytes);
    if (choice == null) {
      body.release();
      return new InboundRequest(content, request, deadlineNanos, timers, trace(), trial, stats);
    }
    // All models share the time of a route, and each leaves half of the rest to the next.
    long nowNanos = parts.runtime().nanos();
    long routeNanos = parts.serving().timeoutNanos(request);
    long limited =
        routeNanos == Long.MAX_VALUE
            ? deadlineNanos
            : Math.min(deadlineNanos, stats.arrivedNanos() + routeNanos);
    long maxWaitNanos =
        choice.maxWaitNanos == Long.MAX_VALUE || limited == Long.MAX_VALUE
            ? choice.maxWaitNanos
            : Math.min(choice.maxWaitNanos, Math.max(0, limited - nowNanos) / 2);
    return new InboundRequest(content, request, limited, timers, trace(), trial, stats)
        .asOneOfSeveral(maxWaitNanos);
  }

  private void onRefused(Throwable failure) {
    if (choice == null) {
      body.release();
    }
    response.onFailed(ApiErrors.of(failure));
  }

  boolean isForPipeline() {
    return pipeline != null;
  }

  /** Returns whether a model in a node answers. It is known from {@link Converter#prepare} on. */
  boolean takesTensors() {
    return takesTensors;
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
    return name.version() == 0 && !(sender instanceof Sender.Bench)
        ? names().beginTrial(target)
        : TrialRequest.NONE;
  }

  private ModelNames names() {
    return parts.served().names();
  }

  /** Returns the deadline of a request for tensors. */
  long deadlineNanos() {
    long usual =
        sender instanceof Sender.JobItem item ? item.timeoutNanos() : parts.defaultTimeoutNanos();
    return stats.arrivedNanos() + (body.timeoutNanos() == 0 ? usual : body.timeoutNanos());
  }

  /** Returns the attributes for routing, with a body of that size. */
  Request request(int bytes) {
    Request request = hints.request(governedTarget(), bytes, caller);
    if (sender instanceof Sender.Bench bench) {
      return request.withPath(request.path().withTried(bench.avoided()));
    }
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
