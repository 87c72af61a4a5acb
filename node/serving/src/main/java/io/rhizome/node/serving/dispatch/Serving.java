// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.grpc.Metadata;
import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.Timers;
import io.rhizome.node.executor.Executor;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.mesh.members.Weights;
import io.rhizome.node.models.MissingModels;
import io.rhizome.node.models.store.ReadyModels;
import io.rhizome.node.policy.access.AccessException;
import io.rhizome.node.policy.routing.RouteLimits;
import io.rhizome.node.policy.routing.Routing;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.node.protocol.RequestIds;
import io.rhizome.node.serving.dispatch.stats.RequestCounters;
import io.rhizome.node.serving.dispatch.tensors.RequestCosts;
import io.rhizome.node.serving.dispatch.view.ClusterViewBuilder;
import io.rhizome.node.serving.dispatch.view.RouterPayloads;
import io.rhizome.node.serving.engine.AttachedEngines;
import io.rhizome.node.serving.engine.Continuation;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import io.rhizome.scheduler.Candidates;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Dispatch;
import io.rhizome.scheduler.DispatchConfig;
import io.rhizome.scheduler.Explanation;
import io.rhizome.scheduler.Forecast;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Peers;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteDecision;
import io.rhizome.scheduler.RouteRules;
import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.prompts.CacheReport;
import io.rhizome.scheduler.prompts.EngineCache;
import io.rhizome.scheduler.prompts.PrefixIndex;
import io.rhizome.scheduler.prompts.Prompt;
import io.rhizome.scheduler.prompts.PromptHistory;
import io.rhizome.scheduler.prompts.PromptLookup;
import io.rhizome.scheduler.resilience.Resilience;
import io.rhizome.scheduler.share.SharePlan;
import io.rhizome.store.Manifest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The entry point for all inference requests, from clients, jobs and peers.
 *
 * <p>{@link #serve} checks access, sheds load, reserves memory and applies the route's limits. A
 * {@link RequestExecution} then asks the router for a node, runs the request locally or forwards
 * it, and retries on failure. Every request ends by its deadline.
 *
 * <p>Thread-safe; does not block.
 */
public final class Serving {
  /** The memory reserved for a stream's chunks in transit, in addition to its request. */
  private static final int STREAM_BYTES = 32 << 10;

  private final NodeId self;
  private final ClusterViewBuilder view;
  private final RouterPayloads payloads;
  private final LoadDomains domains;
  private final MissingModels missing;
  private final EngineNames engineNames;
  private final EngineDetails engineDetails;
  private final AdmissionDriver admission;
  private final ReadyModels models;
  private final Executor executor;
  private final Forwarder forwarder;
  private final AttachedEngines engines;
  private final InFlightBytes inFlightBytes;
  private final InFlightBytes keptBytes;
  private final RequestCounters counters;
  private final Overload overload;
  private final RequestIds requestIds;
  private final AtomicInteger activeRequests = new AtomicInteger();
  private final WaitingStreams waitingStreams;
  private final PrefixIndex prefixes = new PrefixIndex();
  private final PromptReader promptReader;
  private final LongSupplier clock;
  private final @Nullable Tracing tracing;
  private final ModelAccess access;
  private final Resilience resilience = Resilience.defaults();
  private final Routing routing;
  private final Supplier<MembershipView> membership;
  private final Supplier<RandomGenerator> random;
  private final ServingContext context;
  private final ServingContext unobserved;
  private volatile boolean paused;
  private final Sharing sharing;

  /**
   * The components that serving depends on.
   *
   * @param membership the current gossip membership
   * @param missing knows the models that no usable node serves
   * @param manifests finds the manifest of a model's version, to share a large request
   * @param parsers see {@link io.rhizome.node.base.runtime.ParserThreads#execute}
   * @param models this node's models
   * @param forwarder sends requests to peers
   * @param onUnreachable called, on any thread, with each peer that could not be reached
   * @param engines the engines attached to this node
   * @param streamIdleTimeout the time without progress after which a stream ends
   * @param meshKey the key of the hashes of prompts
   * @param tracing null if tracing is off
   */
  public record Dependencies(
      NodeId self,
      Supplier<MembershipView> membership,
      MissingModels missing,
      BiFunction<String, Long, CompletableFuture<Manifest>> manifests,
      BiConsumer<Boolean, Runnable> parsers,
      ReadyModels models,
      Executor executor,
      Forwarder forwarder,
      Consumer<NodeId> onUnreachable,
      AttachedEngines engines,
      Duration streamIdleTimeout,
      Supplier<Bytes> meshKey,
      @Nullable Tracing tracing) {}

  /**
   * Creates the request path.
   *
   * @param access authorizes each request
   * @param routing supplies routers and route rules
   * @param admission admission control for the local executor
   * @param inFlightBytes the memory budget; requests that exceed it are rejected as overloaded
   * @param runtime its monotonic clock is that of the deadlines given to {@link #serve}
   */
  public Serving(
      Dependencies dependencies,
      ModelAccess access,
      Routing routing,
      AdmissionDriver admission,
      InFlightBytes inFlightBytes,
      NodeRuntime runtime) {
    this.self = dependencies.self();
    this.models = dependencies.models();
    this.executor = dependencies.executor();
    this.forwarder = dependencies.forwarder();
    this.engines = dependencies.engines();
    this.tracing = dependencies.tracing();
    this.promptReader = new PromptReader(dependencies.meshKey());
    this.access = access;
    this.routing = routing;
    this.clock = runtime::nanos;
    this.random = runtime::random;
    this.inFlightBytes = inFlightBytes;
    this.keptBytes = new InFlightBytes(inFlightBytes.limit() / 4, clock);
    this.waitingStreams = new WaitingStreams(inFlightBytes.limit());
    this.admission = admission;
    Peers peers = new Peers(routing::routers, admission.runTimes());
    this.view =
        new ClusterViewBuilder(
            dependencies.membership(),
            this::resident,
            admission::load,
            routing,
            peers,
            dependencies.forwarder().paths(),
            clock.getAsLong());
    this.payloads = new RouterPayloads(self, routing, peers, clock);
    this.membership = dependencies.membership();
    this.missing = dependencies.missing();
    this.engineNames =
        new EngineNames(dependencies.engines(), dependencies.forwarder(), missing.absent());
    missing.showNamesBy(engineNames::shownName);
    this.engineDetails =
        new EngineDetails(dependencies.engines(), dependencies.forwarder(), membership, runtime);
    this.domains =
        new LoadDomains(
            domain("", peers, admission::load, dependencies.onUnreachable()),
            model ->
                domain(
                    model,
                    new Peers(routing::engineRouters),
                    nowNanos -> engines.load(model),
                    dependencies.onUnreachable()));
    this.counters = new RequestCounters(runtime::wallMillis, peers::ejections);
    this.requestIds = new RequestIds(self, random);
    this.overload = new Overload(counters, runtime);
    this.context =
        new ServingContext(
            self,
            view,
            missing,
            domains,
            payloads,
            admission,
            models,
            new ColdLoads(models, clock),
            executor,
            engines,
            forwarder,
            dependencies.streamIdleTimeout().toNanos(),
            counters,
            overload,
            clock,
            tracing,
            true,
            counters);
    this.unobserved = context.unobserved();
    this.sharing = new Sharing(this, dependencies.manifests(), dependencies.parsers());
  }

  /** Returns what is known of the models that no usable node serves. */
  public MissingModels missing() {
    return missing;
  }

  private LoadDomain domain(
      String model, Peers known, LongFunction<Load> ownLoad, Consumer<NodeId> onUnreachable) {
    PromptHistory history = new PromptHistory(prefixes, model);
    LoadProbes probes =
        new LoadProbes(model, known, history, payloads, view, forwarder, onUnreachable, clock);
    EngineCache cache = new EngineCache(prefixes, model);
    return new LoadDomain(
        view,
        known,
        probes,
        model.isEmpty() ? ownLoad : nowNanos -> cache.weigh(ownLoad.apply(nowNanos)),
        () -> forecast(model),
        cache,
        history);
  }

  /**
   * Starts serving a request.
   *
   * @return a handle that asks for the chunks of a stream, or cancels the request
   */
  public StreamHandle serve(InboundRequest inbound, ResponseListener listener) {
    return serve(inbound, listener, context);
  }

  /**
   * Serves a request that no client waits for. No node counts its outcome or its demand, so that
   * shedding it raises no alert.
   */
  public StreamHandle serveUncounted(InboundRequest inbound, ResponseListener listener) {
    return serve(inbound, listener, unobserved);
  }

  StreamHandle serve(InboundRequest inbound, ResponseListener listener, ServingContext node) {
    InFlightBytes.Hold hold = inFlightBytes.hold();
    ServingError refusal = admit(inbound, hold);
    if (refusal != null) {
      hold.close();
      if (!inbound.isOneOfSeveral()) {
        node.outcomes().addFailed(refusal.code());
      }
      return listener.refuse(overload.withJitter(inbound.request(), refusal));
    }
    activeRequests.incrementAndGet();
    RouteLimits limits = limits(inbound.request());
    RequestExecution execution =
        inbound.content() instanceof InboundRequest.ForModel
            ? newMessageExecution(node, inbound, limits, hold, listener)
            : newStreamExecution(node, inbound, limits, hold, listener);
    Sharing shares = sharingOf(node);
    if (shares == null || !shares.start(execution, limits)) {
      execution.start();
    }
    return execution;
  }

  private RequestExecution newMessageExecution(
      ServingContext node,
      InboundRequest inbound,
      RouteLimits limits,
      InFlightBytes.Hold hold,
      ResponseListener listener) {
    long work = RequestCosts.workOf(inbound.forModel().message());
    Request request =
        applyLimits(inbound.request(), limits).withSize(inbound.request().bytes(), work);
    long deadlineNanos = applyLimits(inbound.deadlineNanos(), limits);
    return new MessageExecution(
        node,
        inbound.with(request, deadlineNanos),
        () -> release(hold),
        dispatch(request, deadlineNanos, limits, inbound.maxWaitNanos()),
        listener);
  }

  private RequestExecution newStreamExecution(
      ServingContext node,
      InboundRequest inbound,
      RouteLimits limits,
      InFlightBytes.Hold hold,
      ResponseListener listener) {
    domains.onStream(inbound.request().model(), membership.get());
    Request request =
        applyLimits(ResponseAffinity.apply(inbound, membership.get(), engines), limits);
    long deadlineNanos = applyLimits(inbound.deadlineNanos(), limits);
    Continuation continuation = inbound.forEngine().continuation();
    PolicyRequester requester =
        new PolicyRequester(
            request,
            inbound.forEngine().prompt(),
            deadlineNanos,
            inbound.stats(),
            hold,
            access,
            routing,
            membership);
    return new StreamExecution(
        node,
        inbound
            .with(ResponseAffinity.withKeptWeights(inbound, engines))
            .with(request, deadlineNanos),
        () -> release(hold),
        () -> waitingStreams.leave(request, streamBytes(inbound)),
        // No other model can take over a stream that has begun.
        next ->
            dispatch(
                next,
                deadlineNanos,
                limits,
                inbound.stats().status() == 0 ? inbound.maxWaitNanos() : Long.MAX_VALUE),
        requester,
        continuation == null
            ? null
            : new StreamRecovery(continuation, limits, requester, membership, counters),
        listener);
  }

  private static int streamBytes(InboundRequest inbound) {
    return inbound.forEngine().message().body().length + STREAM_BYTES;
  }

  /** Parts are not shared again, and neither are requests that no client waits for. */
  private @Nullable Sharing sharingOf(ServingContext node) {
    return node.outcomes().equals(counters) ? sharing : null;
  }

  /**
   * Returns the holders that would share a request with independent rows now; none if it runs
   * whole.
   */
  public List<NodeId> sharers(Request request) {
    return sharing.findHolders(request, limits(request)).stream()
        .flatMap(holders -> holders.offers(view(request)).stream())
        .map(SharePlan.Offer::holder)
        .toList();
  }

  /** Returns the router's choice, without sending the request. */
  RouteDecision.Action route(Request request, ClusterView now) {
    return router(request).route(request, now, random.get()).action();
  }

  private void release(InFlightBytes.Hold hold) {
    hold.close();
    activeRequests.decrementAndGet();
  }

  /** Checks access and overload, then reserves memory. Returns the error, or null on success. */
  private @Nullable ServingError admit(InboundRequest inbound, InFlightBytes.Hold hold) {
    Request request = inbound.request();
    try {
      access.requireModel(request.client().tenant(), request.names());
    } catch (AccessException e) {
      return e.error();
    }
    String denialReason = routing.checkSenders(request, self);
    if (denialReason != null) {
      return new ServingError(
          ErrorCode.FORBIDDEN,
          "the request may not pass "
              + denialReason
              + "; call another node, or ask an operator to widen them with `rhizome node rights`");
    }
    // A request that enters here was counted before its body was parsed.
    ServingError behind =
        request.isEntering()
            ? null
            : Overload.shed(inbound.timers(), request.priority(), request.client().tenant());
    if (behind != null) {
      return behind;
    }
    if (inbound.content() instanceof InboundRequest.ForModel tensors) {
      return hold.grow(tensors.message().memoryBytes()) ? null : ServingError.memoryFull(hold);
    }
    if (!hold.grow(streamBytes(inbound))) {
      return ServingError.memoryFull(hold);
    }
    String full = waitingStreams.enter(request, streamBytes(inbound));
    return full == null ? null : new ServingError(ErrorCode.OVERLOADED, full);
  }

  private Dispatch dispatch(
      Request request, long deadlineNanos, RouteLimits limits, long maxWaitNanos) {
    return new Dispatch(
        request,
        router(request),
        deadlineNanos,
        DispatchConfig.DEFAULT.atMost(limits.maxAttempts()).withMaxWait(maxWaitNanos),
        resilience,
        random.get());
  }

  private Router router(Request request) {
    return domains.isOfEngines(request.model())
        ? routing.engineRouter(request)
        : routing.router(request);
  }

  /** Only the entry node applies route limits. Later nodes receive the remaining budget. */
  private RouteLimits limits(Request request) {
    return request.isEntering() ? routing.limits(request) : RouteLimits.NONE;
  }

  private static Request applyLimits(Request request, RouteLimits limits) {
    return limits.repeatable() ? request : request.once();
  }

  private long applyLimits(long deadlineNanos, RouteLimits limits) {
    long nowNanos = clock.getAsLong();
    return nowNanos + Math.min(deadlineNanos - nowNanos, limits.timeoutNanos());
  }

  /** Returns whether a tenant may use a model under its own name. */
  public boolean mayUse(String tenant, String model) {
    try {
      access.requireModel(tenant, List.of(model));
      return true;
    } catch (AccessException e) {
      return false;
    }
  }

  /** Returns the time that the routes give a request; {@link Long#MAX_VALUE} if they set none. */
  public long timeoutNanos(Request request) {
    return limits(request).timeoutNanos();
  }

  /** Returns whether the routes restrict two requests alike. */
  public boolean haveSameRules(Request one, Request other) {
    return routing.rules(one).equals(routing.rules(other)) && limits(one).equals(limits(other));
  }

  /** Returns whether the routes let a request that enters here run twice. */
  public boolean mayRepeat(Request request) {
    return applyLimits(request, limits(request)).repeatable();
  }

  /** Returns whether a route permits cutting the texts of such a request. */
  public boolean mayTruncate(Request request) {
    return limits(request).mayTruncate();
  }

  /** Returns whether the routes let another engine continue the stream of such a request. */
  public boolean mayContinue(Request request) {
    return limits(request).maxContinuations() > 0;
  }

  /** Returns the weights that a member advertises for an engine's model; empty if unknown. */
  public Optional<Weights> weights(NodeId holder, String model) {
    return Stream.ofNullable(membership.get().members().get(holder))
        .flatMap(member -> member.state().models().stream())
        .filter(held -> held.model().equals(model))
        .flatMap(held -> EngineResidency.weights(held).stream())
        .findFirst();
  }

  /** Returns whether engines answer for a model. */
  public boolean isOfEngines(String model) {
    return domains.isOfEngines(model) || EngineResidency.isOffered(model, membership.get());
  }

  /** Pauses or resumes the routing of new requests to this node's models. */
  public void pause(boolean paused) {
    this.paused = paused;
  }

  /** See {@link AttachedEngines#freeMemory}. */
  public void freeEngines(boolean wanted) {
    engines.freeMemory(wanted);
  }

  /** Returns whether this node is {@linkplain #pause paused}. */
  public boolean isPaused() {
    return paused;
  }

  /** Returns the models of this node and its engines, or none while the node is paused. */
  private List<Residency> resident() {
    if (paused) {
      return List.of();
    }
    List<Residency> attached = engines.models();
    if (attached.isEmpty()) {
      return models.resident();
    }
    List<Residency> all = new ArrayList<>(models.resident());
    all.addAll(attached);
    return Collections.unmodifiableList(all);
  }

  ServingContext context() {
    return context;
  }

  /**
   * Updates the load domains and probes ejected peers. Call it every second while it has work or a
   * custom router, and soon after the membership has changed or a peer was unreachable.
   */
  public void tick() {
    domains.tick(membership.get());
    engineNames.tick(membership.get());
  }

  /** True if {@link #tick} has work within that time, and should be called sooner. */
  public boolean hasWorkWithin(long nanos) {
    return engineNames.hasQueries() || domains.hasProbeDueBefore(clock.getAsLong() + nanos);
  }

  /** The names that engines use for their models. */
  public EngineNames engineNames() {
    return engineNames;
  }

  /** What the engines of the mesh say about their models. */
  public EngineDetails engineDetails() {
    return engineDetails;
  }

  /** Reads the caller's trace context. Returns null if there is none or tracing is off. */
  public @Nullable TraceContext caller(Metadata headers) {
    return tracing == null ? null : TraceContext.of(headers);
  }

  /** Like {@link #caller(Metadata)}, from the values of the two HTTP headers. */
  public @Nullable TraceContext caller(@Nullable String traceparent, @Nullable String tracestate) {
    return tracing == null ? null : TraceContext.of(traceparent, tracestate);
  }

  /**
   * Builds the report for the peer that forwarded a request: the outcome, this node's load, the
   * router's payload and, on overload, an alternative holder.
   *
   * @param error null if the request succeeded
   */
  public HopReport report(Request request, @Nullable ServingError error, long arrivedNanos) {
    HopReport.Payload payload = payloads.payloadOf(router(request), request.model());
    Load load = load(request.model());
    if (error == null) {
      return report(load, HopReport.Outcome.ANSWERED, arrivedNanos, 0).withPayload(payload);
    }
    HopReport.Outcome outcome = error.code().outcome();
    HopReport report = report(load, outcome, arrivedNanos, error.retryNanos()).withPayload(payload);
    return outcome == HopReport.Outcome.OVERLOADED ? report.with(alternative(request)) : report;
  }

  /** Builds the report for a peer that forwarded a malformed request. */
  public HopReport reportMalformed(long arrivedNanos) {
    return report(load(), HopReport.Outcome.FINAL, arrivedNanos, 0);
  }

  private HopReport report(
      Load load, HopReport.Outcome outcome, long arrivedNanos, long retryNanos) {
    return new HopReport(
        outcome,
        load.inFlight(),
        load.limit(),
        load.queueNanos(),
        load.serviceNanos(),
        Math.max(0, clock.getAsLong() - arrivedNanos),
        retryNanos,
        null,
        null,
        load.modelNanos(),
        null,
        RequestCosts.toMessage(load.cost()));
  }

  /** At a leaf, finds far holders unless a followed member may serve the request. Never fails. */
  public CompletableFuture<Void> findFarHolders(Request request) {
    RouteRules rules = routing.rules(request).closedFor("");
    return missing()
        .far()
        .findModel(
            request.model(),
            request.version(),
            member -> rules.checkRun(routing.place(member, member)) == null,
            rules.loadOnDemand() || holders(request.model()).hasSpares(request.version()));
  }

  /** Returns the view with the loads that matter for the request's model. */
  public ClusterView view(Request request) {
    return domains.of(request.model()).view(clock.getAsLong(), request);
  }

  /** Suggests another holder for a request rejected as overloaded; null if none is known. */
  private HopReport.@Nullable Alternative alternative(Request request) {
    return Candidates.elsewhere(request, view(request), random.get())
        .map(node ->
            new HopReport.Alternative(
                node.id(),
                node.load().inFlight(),
                node.load().limit(),
                node.load().queueNanos(),
                node.load().serviceNanos(),
                node.loadAgeNanos()))
        .orElse(null);
  }

  /** Returns the load of the local executor. */
  public Load load() {
    return admission.load(clock.getAsLong());
  }

  /** Returns the load of the local executor and of this machine's GPUs. */
  public NodeLoad nodeLoad() {
    return new NodeLoad(load(), executor.gpus());
  }

  /** Returns this node's load in the model's {@link LoadDomain}. */
  public Load load(String model) {
    LoadDomain domain = domains.of(model);
    long nowNanos = clock.getAsLong();
    return domain.peers().report(nowNanos, domain.ownLoad().apply(nowNanos), model);
  }

  /** Returns the named router's payload for a load probe, or null if it has none. */
  public HopReport.@Nullable Payload routerPayload(String router, String model) {
    return payloads.of(router, model);
  }

  /** Explains how a request would be routed now, without sending it. */
  public Explanation explain(Request request) {
    return Explanation.of(request, view(request), router(request), random.get());
  }

  /** Like {@link #explain(Request)}, after asking the holders what they have cached of a prompt. */
  public CompletableFuture<Explanation> explain(Request request, Prompt prompt, Timers timers) {
    domains.onStream(request.model(), membership.get());
    LoadDomain domain = domains.of(request.model());
    PromptLookup lookup = new PromptLookup(prompt, domain.prompts());
    CompletableFuture<Void> asked = new CompletableFuture<>();
    LoadRefresh.run(domain, request, lookup, timers, clock.getAsLong(), () -> asked.complete(null));
    return asked.thenApply(
        done -> Explanation.of(request, lookup.over(view(request)), router(request), random.get()));
  }

  /** Returns what this node's engines are expected to have cached of a prompt. */
  public CacheReport cached(String model, Prompt prompt) {
    return domains.of(model).cache().report(prompt);
  }

  /** Returns what this node expects of its attached engines for a model. */
  public Optional<Forecast> forecast(String model) {
    return engines.forecast(model);
  }

  /** Reads the prompts of requests that enter here. */
  public PromptReader promptReader() {
    return promptReader;
  }

  /** The usable nodes that hold a model. */
  public Holders holders(String model) {
    return view.current(clock.getAsLong()).holders(model);
  }

  /** The source of the cluster views that routers use. */
  public ClusterViewBuilder view() {
    return view;
  }

  /** The memory budget for requests. The servers also charge partly received requests to it. */
  public InFlightBytes inFlightBytes() {
    return inFlightBytes;
  }

  /** The budget for what streams keep to be continued. It takes no room from requests. */
  public InFlightBytes keptBytes() {
    return keptBytes;
  }

  /** Rejects the requests of clients while this node is overloaded. */
  public Overload overload() {
    return overload;
  }

  /** Makes the ids of the requests that arrive at this node's ports. */
  public RequestIds requestIds() {
    return requestIds;
  }

  /** The request statistics of this node. */
  public RequestCounters counters() {
    return counters;
  }

  /** The requests and streams that have been admitted and have not ended. */
  public int activeRequests() {
    return activeRequests.get();
  }
}
