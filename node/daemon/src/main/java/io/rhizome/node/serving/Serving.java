// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving;

import io.grpc.Metadata;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.node.access.AccessException;
import io.rhizome.node.engines.AttachedEngines;
import io.rhizome.node.engines.EngineCall;
import io.rhizome.node.executor.Executor;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.models.ReadyModels;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.node.runtime.Timers;
import io.rhizome.scheduler.Candidates;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Dispatch;
import io.rhizome.scheduler.DispatchConfig;
import io.rhizome.scheduler.Explanation;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Peers;
import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.resilience.Resilience;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Serves requests, whichever door they came through: asks the router, runs here or forwards, tries
 * elsewhere when that fails, and ends every request by its deadline. Does not block; any thread.
 */
public final class Serving {
  private static final long MAX_RETRY_NANOS = 1_000_000_000L;

  /** Fewer requests than this are not what keeps a node from its work. */
  private static final int MANY = 64;

  /** The number of streams that may wait until an engine begins to answer. */
  private static final int MAX_WAITING_STREAMS = 1_024;

  /** The memory that a stream takes beside its request, for chunks on their way. */
  private static final int STREAM_BYTES = 32 << 10;

  private final NodeId self;
  private final ClusterViewBuilder view;
  private final RouterPayloads words;
  private final LoadDomains domains;
  private final AdmissionDriver gate;
  private final ReadyModels models;
  private final Executor executor;
  private final Forwarder forwarder;
  private final AttachedEngines engines;
  private final InFlightBytes inFlightBytes;
  private final RequestCounters counters;
  private final AtomicInteger underWay = new AtomicInteger();
  private final AtomicInteger waitingStreams = new AtomicInteger();
  private final LongSupplier clock;
  private final @Nullable Tracing tracing;
  private final ModelAccess access;
  private final Resilience resilience = Resilience.defaults();
  private final Routing routing;
  private final Supplier<MembershipView> membership;
  private final Supplier<RandomGenerator> random;
  private final ServingContext context;
  private volatile boolean paused;

  /**
   * What serving stands on.
   *
   * @param self this node
   * @param membership the mesh as gossip knows it
   * @param models what this node holds
   * @param executor what runs them
   * @param forwarder how requests reach peers
   * @param doubt hears of peers that cannot be reached; any thread
   * @param engines the engines beside this node
   * @param streamIdleTimeout the time after which a stream ends if nothing moves on it
   * @param tracing null for none
   */
  public record Parts(
      NodeId self,
      Supplier<MembershipView> membership,
      ReadyModels models,
      Executor executor,
      Forwarder forwarder,
      Consumer<NodeId> doubt,
      AttachedEngines engines,
      Duration streamIdleTimeout,
      @Nullable Tracing tracing) {}

  /**
   * Serving on these parts.
   *
   * @param access which requests policy lets pass
   * @param routing who chooses, and by which rules
   * @param gate before the executor
   * @param inFlightBytes the memory that requests take; those beyond are refused as overload
   * @param clock nanoseconds, on the scale of the deadlines given to {@link #serve}
   * @param random gives the calling thread's own source of randomness
   */
  public Serving(
      Parts parts,
      ModelAccess access,
      Routing routing,
      AdmissionDriver gate,
      InFlightBytes inFlightBytes,
      LongSupplier clock,
      Supplier<RandomGenerator> random) {
    this.self = parts.self();
    this.models = parts.models();
    this.executor = parts.executor();
    this.forwarder = parts.forwarder();
    this.engines = parts.engines();
    this.tracing = parts.tracing();
    this.access = access;
    this.routing = routing;
    this.clock = clock;
    this.random = random;
    this.inFlightBytes = inFlightBytes;
    this.gate = gate;
    Peers peers = new Peers(routing::routers);
    this.view =
        new ClusterViewBuilder(
            parts.membership(), this::resident, gate::load, routing, peers, clock.getAsLong());
    this.words = new RouterPayloads(self, routing, peers, clock);
    this.membership = parts.membership();
    this.domains =
        new LoadDomains(
            domain("", peers, gate::load, parts.doubt()),
            model ->
                domain(
                    model,
                    new Peers(routing::engineRouters),
                    now -> engines.load(model),
                    parts.doubt()));
    this.counters = new RequestCounters(System::currentTimeMillis, peers::ejections);
    this.context =
        new ServingContext(
            self,
            view,
            domains,
            words,
            gate,
            models,
            new ColdLoads(models, clock),
            executor,
            engines,
            forwarder,
            parts.streamIdleTimeout().toNanos(),
            counters,
            clock,
            tracing);
  }

  private LoadDomain domain(
      String model, Peers known, LongFunction<Load> ownLoad, Consumer<NodeId> doubt) {
    LoadProbes questions = new LoadProbes(model, known, words, view, forwarder, doubt, clock);
    return new LoadDomain(view, known, questions, ownLoad);
  }

  /**
   * Starts serving one request; {@code reply} hears exactly once how it ended.
   *
   * @return gives the request up, for a client that went away
   */
  public Cancellable serve(InboundRequest arrival, Reply reply) {
    InFlightBytes.Hold hold = inFlightBytes.hold();
    ServingError refusal =
        refusal(arrival.request(), arrival.timers(), hold, arrival.message().length);
    if (refusal != null) {
      counters.addFailed(refusal.code());
      reply.fail(refusal);
      return () -> {};
    }
    RouteLimits limits = limits(arrival.request());
    InboundRequest bound =
        new InboundRequest(
            arrival.message(),
            bound(arrival.request(), limits),
            bound(arrival.deadlineNanos(), limits),
            arrival.timers(),
            arrival.caller(),
            arrival.others());
    Dispatch dispatch = dispatch(bound.request(), bound.deadlineNanos(), limits);
    underWay.incrementAndGet();
    MessageExecution execution =
        new MessageExecution(context, bound, () -> release(hold), dispatch, this::dispatch, reply);
    execution.start();
    return execution;
  }

  /**
   * Starts serving a request for an engine's model; {@code reply} hears how it goes.
   *
   * @return asks for chunks of the answer, and cancels the request for a client that went away
   */
  public EngineCall stream(InboundStream arrival, StreamReply reply) {
    InFlightBytes.Hold hold = inFlightBytes.hold();
    int bytes = arrival.message().body().length + STREAM_BYTES;
    ServingError refusal =
        waitingStreams.get() < MAX_WAITING_STREAMS
            ? refusal(arrival.request(), arrival.timers(), hold, bytes)
            : new ServingError(
                ErrorCode.OVERLOADED, MAX_WAITING_STREAMS + " requests wait for engines already");
    if (refusal != null) {
      counters.addFailed(refusal.code());
      reply.fail(refusal);
      return EngineCall.NONE;
    }
    RouteLimits limits = limits(arrival.request());
    InboundStream bound =
        new InboundStream(
            arrival.message(),
            bound(arrival.request(), limits),
            bound(arrival.deadlineNanos(), limits),
            arrival.timers(),
            arrival.caller());
    Dispatch dispatch = dispatch(bound.request(), bound.deadlineNanos(), limits);
    underWay.incrementAndGet();
    waitingStreams.incrementAndGet();
    StreamExecution execution =
        new StreamExecution(
            context,
            bound,
            () -> release(hold),
            waitingStreams::decrementAndGet,
            dispatch,
            () -> objectionToEngines(bound.request()),
            reply);
    execution.start();
    return execution;
  }

  private void release(InFlightBytes.Hold hold) {
    hold.release();
    underWay.decrementAndGet();
  }

  /** Takes the memory for a request. Returns why it cannot be served now; null if it can. */
  private @Nullable ServingError refusal(
      Request request, Timers timers, InFlightBytes.Hold hold, int bytes) {
    try {
      access.requireModel(request.client().tenant(), request.names());
    } catch (AccessException e) {
      return ServingError.of(e);
    }
    long lag = request.isEntering() ? timers.lagNanos() : 0;
    if (underWay.get() >= MANY && lag > longestLagNanos(request.priority())) {
      String why = "this node is " + lag / 1_000_000 + " ms behind with its work";
      return new ServingError(ErrorCode.OVERLOADED, why, Math.min(MAX_RETRY_NANOS, 2 * lag));
    }
    return hold.grow(bytes) ? null : new ServingError(ErrorCode.OVERLOADED, hold.refusal());
  }

  /** Routes a request anew, for another version. */
  private Dispatch dispatch(InboundRequest arrival) {
    return dispatch(arrival.request(), arrival.deadlineNanos(), routing.limits(arrival.request()));
  }

  private Dispatch dispatch(Request request, long deadlineNanos, RouteLimits limits) {
    return new Dispatch(
        request,
        router(request),
        deadlineNanos,
        DispatchConfig.DEFAULT.atMost(limits.maxAttempts()),
        resilience,
        random.get());
  }

  private Router router(Request request) {
    return domains.isOfEngines(request.model())
        ? routing.engineRouter(request)
        : routing.router(request);
  }

  /**
   * A node that has many requests and is further behind with its connections' work takes no more of
   * that class from clients: what it took it would pass on too late, and get further behind (H.
   * Zhou et al., "Overload Control for Scaling WeChat Microservices", SoCC 2018).
   */
  private static long longestLagNanos(Priority priority) {
    return switch (priority) {
      case INTERACTIVE -> 500_000_000L;
      case STANDARD -> 250_000_000L;
      case BATCH -> 100_000_000L;
    };
  }

  /** The limits of policy where a request enters; other nodes are told what is left of them. */
  private RouteLimits limits(Request request) {
    return request.isEntering() ? routing.limits(request) : RouteLimits.NONE;
  }

  private static Request bound(Request request, RouteLimits limits) {
    return limits.repeatable() ? request : request.once();
  }

  private long bound(long deadlineNanos, RouteLimits limits) {
    long now = clock.getAsLong();
    return now + Math.min(deadlineNanos - now, limits.timeoutNanos());
  }

  /**
   * The reason why policy keeps a request from engines of this node that stand at other sites; null
   * if there is none.
   */
  private @Nullable String objectionToEngines(Request request) {
    MembershipView members = membership.get();
    Member here = members.members().get(self);
    for (String site : engines.sites(request.model())) {
      if (here == null) {
        return "the site of this node is not known yet";
      }
      SortedMap<String, String> labels = new TreeMap<>(Map.of("site", site));
      Member there =
          new Member(self, here.status(), here.incarnation(), here.state().withLabels(labels), 0);
      String objection = routing.rules(request).objectionToRun(routing.place(there, here));
      if (objection != null) {
        return "the engine's site '" + site + "': " + objection;
      }
    }
    return null;
  }

  /** Keeps new requests for models from this node, or lets them come again. */
  public void pause(boolean now) {
    paused = now;
  }

  /** Returns whether this node takes no new requests for models. */
  public boolean isPaused() {
    return paused;
  }

  /** The models that this node and its engines hold, if requests for them may come here. */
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
    return all;
  }

  ServingContext context() {
    return context;
  }

  /** What has to be done a few times a second, whether or not there are requests. */
  public void tick() {
    domains.tick(membership.get());
  }

  /** The caller's span as its headers tell it; null where it told none or tracing is off. */
  public @Nullable TraceContext caller(Metadata headers) {
    return tracing == null ? null : TraceContext.of(headers);
  }

  /** The same by the values of the two headers, for doors that are not gRPC's. */
  public @Nullable TraceContext caller(@Nullable String traceparent, @Nullable String tracestate) {
    return tracing == null ? null : TraceContext.of(traceparent, tracestate);
  }

  /**
   * What to tell a peer at the end of that request, which it forwarded here: also what the router
   * says that was to choose for it, and where it may find room.
   *
   * @param error null where it was answered
   */
  public HopReport report(Request request, @Nullable ServingError error, long arrivedNanos) {
    HopReport.Word word = words.say(router(request), request.model());
    Load load = load(request.model());
    if (error == null) {
      return report(load, HopReport.Outcome.ANSWERED, arrivedNanos, 0).saying(word);
    }
    HopReport.Outcome outcome = error.code().outcome();
    HopReport report = report(load, outcome, arrivedNanos, error.retryNanos()).saying(word);
    return outcome == HopReport.Outcome.OVERLOADED ? report.with(alternative(request)) : report;
  }

  /** The report to a peer that forwarded a malformed request. */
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
        retryNanos);
  }

  private ClusterView view(Request request) {
    return domains.of(request.model()).view(clock.getAsLong());
  }

  /** Who may have room for a request that a peer sent here and that has none; null for no idea. */
  private HopReport.@Nullable Alternative alternative(Request request) {
    return Candidates.elsewhere(request, view(request), random.get())
        .map(
            node ->
                new HopReport.Alternative(
                    node.id(),
                    node.load().inFlight(),
                    node.load().limit(),
                    node.load().queueNanos(),
                    node.load().serviceNanos(),
                    node.loadAgeNanos()))
        .orElse(null);
  }

  /** How busy this node is. */
  public Load load() {
    return gate.load(clock.getAsLong());
  }

  /** The load of this node, with the GPUs of this machine. */
  public NodeLoad nodeLoad() {
    return new NodeLoad(load(), executor.gpus());
  }

  /** The load that a request for that model meets at this node. */
  public Load load(String model) {
    return domains.of(model).ownLoad().apply(clock.getAsLong());
  }

  /** What the router of that name says beside that, to one who asks with that model in mind. */
  public HopReport.@Nullable Word word(String router, String model) {
    return words.of(router, model);
  }

  /** Where that request would go now, and why; sends nothing. */
  public Explanation explain(Request request) {
    return Explanation.of(request, view(request), router(request), random.get());
  }

  /** The usable nodes that hold a model. */
  public Holders holders(String model) {
    return view.current(clock.getAsLong()).holders(model);
  }

  /** The mesh as routing sees it. */
  public ClusterViewBuilder view() {
    return view;
  }

  /** The memory that requests in flight may hold; doors count what is still coming in. */
  public InFlightBytes inFlightBytes() {
    return inFlightBytes;
  }

  /** How requests ended here. */
  public RequestCounters counters() {
    return counters;
  }
}
