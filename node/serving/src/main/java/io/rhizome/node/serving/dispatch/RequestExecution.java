// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.runtime.SerialContext;
import io.rhizome.node.base.runtime.Timers;
import io.rhizome.node.mesh.transport.AttemptPath;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.node.protocol.HopReport.Outcome;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.protocol.Reasons;
import io.rhizome.node.protocol.RequestText;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.serving.dispatch.share.RowsResponse;
import io.rhizome.node.serving.dispatch.tensors.RequestCosts;
import io.rhizome.node.serving.dispatch.view.RouterPayloads;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.response.AttemptLog;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Dispatch;
import io.rhizome.scheduler.DispatchDriver;
import io.rhizome.scheduler.DispatchDriver.Attempt;
import io.rhizome.scheduler.DispatchError;
import io.rhizome.scheduler.Explanation;
import io.rhizome.scheduler.Failure;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouterPayload;
import io.rhizome.scheduler.Step;
import io.rhizome.scheduler.prompts.Prompt;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/**
 * Executes one request. A {@link DispatchDriver} starts local and remote attempts, and the client
 * receives exactly one outcome. Subclasses implement the attempts and the response.
 *
 * <p>All state is confined to the {@link SerialContext}, which runs one task at a time on the
 * threads that deliver events.
 */
abstract class RequestExecution implements DispatchDriver.Port, StreamHandle {
  private static final Logger log = LoggerFactory.getLogger(RequestExecution.class);

  /** The failures of a remote attempt that count against its link. */
  private static final Set<Failure.Kind> LOST_ATTEMPTS =
      Set.of(Failure.Kind.REFUSED, Failure.Kind.BROKEN, Failure.Kind.EXPIRED);

  final ServingContext node;
  final Tracing.@Nullable Span span;
  final SerialContext context = new SerialContext(this::onDefect);
  final LoadDomain domain;
  final ResponseListener listener;
  private final Timers timers;
  private final IdentityHashMap<Attempt, AttemptLog.Entry> logEntries = new IdentityHashMap<>(2);
  private final Runnable release;
  private final long startedNanos;
  private InboundRequest inbound;
  private Request request;
  private DispatchDriver driver;
  private @Nullable ServingError finalError;
  private @Nullable AttemptPath latestPath;
  private int rejections;

  /** The number of attempts rejected as {@link ErrorCode#UNSUITABLE}. */
  private int unsuitableCount;

  private @Nullable ServingError unsuitable;
  private long retryNanos = Long.MAX_VALUE;
  private boolean ended;

  /** Stops the parts of a shared request, and frees the memory of their answers. */
  private Runnable endParts = () -> {};

  /** The reasons of all failed attempts. */
  private Set<Reason> reasons = Set.of();

  /**
   * Creates an execution; {@link #start} runs it.
   *
   * @param release frees the request's resources; runs once, before the listener hears of the end
   */
  RequestExecution(
      ServingContext node,
      InboundRequest inbound,
      Runnable release,
      Dispatch dispatch,
      ResponseListener listener) {
    this.node = node;
    this.inbound = inbound;
    this.listener = listener;
    this.request = inbound.request();
    this.domain = node.domains().of(request.model());
    this.timers = inbound.timers();
    this.release = release;
    this.startedNanos = node.clock().getAsLong();
    this.driver = new DispatchDriver(this, domain.peers(), request, dispatch);
    Tracing tracing = node.tracing();
    this.span = tracing == null ? null : tracing.arrived(request, inbound.trace());
    if (span != null) {
      inbound.stats().setTraceId(span.traceId());
    }
  }

  /** Creates a local attempt. */
  abstract Attempt newAttempt(Step.RunHere step);

  /** Creates a remote attempt. */
  abstract RemoteAttempt newAttempt(Step.Forward step);

  /** Sends the error to the client, possibly after part of a streamed response. */
  abstract void fail(ServingError error);

  void start() {
    node.outcomes().addDemand(request, 1);
    context.execute(() -> {
      if (!ended) {
        driver.start();
      }
    });
  }

  /**
   * Replaces {@link #start} for a shared request. If its parts give up, it runs whole after all.
   */
  final void awaitParts(CompletableFuture<RowsResponse> joined, InFlightBytes.Hold hold) {
    long deadlineNanos = inbound.deadlineNanos();
    Runnable timer =
        deadlineNanos == Long.MAX_VALUE
            ? () -> {}
            : schedule(() -> joined.cancel(false), deadlineNanos);
    endParts =
        () -> {
          timer.run();
          joined.cancel(false);
          hold.close();
        };
    var _ =
        joined.whenComplete(
            (answer, failure) -> context.execute(() -> onPartsEnded(answer, failure)));
  }

  private void onPartsEnded(@Nullable RowsResponse answer, @Nullable Throwable failure) {
    if (ended) {
      return;
    }
    if (answer == null) {
      log.debug(
          "a request for model '{}' runs whole: {}", request.model(), String.valueOf(failure));
      endParts.run();
      start();
    } else {
      sendJoined(answer);
    }
  }

  /**
   * Sends the joined answer of the parts to the client, and calls {@link #succeed} before its end.
   */
  abstract void sendJoined(RowsResponse answer);

  /** Returns the trace context for the request's parts; null if tracing is off. */
  final @Nullable TraceContext trace() {
    return span == null ? null : span.context();
  }

  /** Cancels the request on behalf of the client. */
  @Override
  public final void cancel() {
    context.execute(() -> end(ServingError.cancelled()));
  }

  /** Restarts with a replacement request after the previous one failed. */
  final void restart(EngineRequest message, Request next, Dispatch dispatch) {
    inbound = inbound.with(message);
    request = next;
    finalError = null;
    reasons = Set.of();
    rejections = 0;
    unsuitableCount = 0;
    unsuitable = null;
    driver = new DispatchDriver(this, domain.peers(), next, dispatch);
    driver.start();
  }

  /** Returns the time since the request reached this layer. */
  final long elapsedNanos() {
    return node.clock().getAsLong() - startedNanos;
  }

  /** Counts all time that the answering attempt does not explain as a wait. */
  final RequestTiming withWaits(RequestTiming ofAttempt) {
    return ofAttempt.withRestAsQueue(elapsedNanos() + inbound.stats().earlierModelsNanos());
  }

  final InboundRequest inbound() {
    return inbound;
  }

  /** Returns the attributes by which the next attempt is routed. */
  final Request request() {
    return request;
  }

  /** Returns the record for the path of a new remote attempt. */
  final AttemptPath nextAttemptPath(Runnable onStalled) {
    latestPath = new AttemptPath(latestPath, () -> context.execute(onStalled));
    return latestPath;
  }

  final DispatchDriver driver() {
    return driver;
  }

  private void onDefect(Throwable error) {
    withTraceId(() ->
        log.error("request for model '{}' failed with an internal error", request.model(), error));
    context.execute(() -> end(new ServingError(ErrorCode.INTERNAL, "internal error")));
  }

  @Override
  public ClusterView view() {
    return domain.view(node.clock().getAsLong(), request);
  }

  @Override
  public final void probeLoad(Step.ProbeLoad step) {
    domain.probes().probe(step.nodes(), request.model(), step.router());
  }

  @Override
  public final void askLoad(NodeId peer, String router, Runnable done) {
    domain
        .probes()
        .probe(
            peer,
            request.model(),
            router,
            new LoadProbes.CacheQuestion(
                Prompt.NONE, (report, load) -> {}, () -> context.execute(done)));
  }

  @Override
  public final void onRejected(Attempt attempt, Failure failure) {
    rejections++;
    Failure.Kind kind = failure.kind();
    logEnd(attempt, kind == Failure.Kind.FINAL ? "failed" : kind.name().toLowerCase(Locale.ROOT));
    node.counters().addRejection(attempt.peer() == null, failure.kind());
    NodeId peer = attempt.peer();
    if (peer != null && LOST_ATTEMPTS.contains(failure.kind())) {
      node.counters().minute().addLostAttempt(peer);
    }
  }

  @Override
  public final void onUnresponsive(NodeId peer, boolean connection) {
    if (!connection) {
      node.counters().addRejection(false, Failure.Kind.SILENT);
      node.counters().minute().addLostAttempt(peer);
    }
    domain.probes().failed(peer, connection);
  }

  @Override
  public final long silentNanos(NodeId peer) {
    return node.forwarder().silentNanos(peer);
  }

  @Override
  public final long allowanceNanos(NodeId peer) {
    return node.forwarder().allowanceNanos(peer);
  }

  @Override
  public final void onPayload(NodeId peer, RouterPayload payload) {
    node.payloads().onPayload(peer, request.model(), payload);
  }

  @Override
  public final Runnable schedule(Runnable task, long atNanos) {
    long delay = Math.max(0, atNanos - node.clock().getAsLong());
    return timers.schedule(() -> context.execute(task), delay)::cancel;
  }

  @Override
  public void onFailed(DispatchError error) {
    end(errorOf(error));
  }

  @Override
  public final Attempt attempt(Step.RunHere step) {
    onAttempt(step.attempt());
    return logged(newAttempt(step), node.self());
  }

  @Override
  public final Attempt attempt(Step.Forward step) {
    onAttempt(step.attempt());
    RemoteAttempt attempt = newAttempt(step);
    return logged(attempt, attempt.holder());
  }

  private Attempt logged(Attempt attempt, NodeId holder) {
    if (request.isEntering()) {
      logEntries.put(
          attempt,
          inbound.stats().attempts().begin(request.model(), holder, node.clock().getAsLong()));
    }
    return attempt;
  }

  private void logEnd(Attempt attempt, String outcome) {
    AttemptLog.Entry entry = logEntries.remove(attempt);
    if (entry != null) {
      List<NodeId> via = attempt instanceof RemoteAttempt remote ? remote.via() : List.of();
      entry.end(outcome, via, node.clock().getAsLong());
    }
  }

  /** Records the routing decision in the trace, and counts retries. */
  private void onAttempt(int number) {
    explain();
    if (number > 1) {
      node.counters().addRetry();
    }
  }

  private void explain() {
    if (span != null && span.isRecorded()) {
      Explanation why = driver.explain();
      if (why != null) {
        span.decided(why, node.view()::nameOf);
      }
    }
  }

  final ServingError errorOf(DispatchError error) {
    explain();
    ServingError last = finalError;
    if (error.kind() == DispatchError.Kind.FINAL && last != null) {
      return last;
    }
    ErrorCode code = ErrorCode.of(error.kind());
    ServingError denialReason = unsuitable;
    if (denialReason != null
        && unsuitableCount == rejections
        && code.outcome() == Outcome.REFUSED) {
      return denialReason;
    }
    String message = error.message();
    if (code == ErrorCode.UNKNOWN_MODEL) {
      Optional<String> away = node.missing().whyAway(request.model(), request.version());
      if (request.isEntering() && request.alias().isEmpty()) {
        message += node.missing().advice(request.model(), request.version());
      }
      message = away.orElse(message);
      if (away.isPresent() || node.missing().isStored(request.model(), request.version())) {
        code = ErrorCode.UNAVAILABLE;
      }
    } else if (code == ErrorCode.UNAVAILABLE && request.isEntering()) {
      message += node.missing().holderSites(request.model(), request.version());
    }
    // The attempt may have executed. Report that, or the entry node would retry a request that is
    // not idempotent.
    if (!request.isEntering() && error.mayHaveRun() && code.outcome() == Outcome.REFUSED) {
      return new ServingError(ErrorCode.MAY_HAVE_RUN, error.message()).because(reasons);
    }
    // Policy may allow the request on another node, so the entry node should retry.
    if (code == ErrorCode.FORBIDDEN && !request.isEntering()) {
      code = ErrorCode.UNAVAILABLE;
    }
    if (error.retryNanos() > 0) {
      retryNanos = Math.min(retryNanos, error.retryNanos());
    }
    long retry = code.retryLater() && retryNanos != Long.MAX_VALUE ? retryNanos : 0;
    return new ServingError(code, message, retry).because(reasons);
  }

  /** Handles a failed attempt. {@code report} is null unless a peer sent one. */
  void onFailure(Attempt attempt, ServingError error, @Nullable HopReport report) {
    // A request that is too large for one node may fit another.
    boolean nodeTooSmall =
        error.has(Reason.INPUT_TOO_LONG) && error.code().failure() == Failure.Kind.FINAL;
    Failure.Kind kind = nodeTooSmall ? Failure.Kind.REFUSED : error.code().failure();
    if (driver.isPending(attempt)) {
      reasons = Reasons.union(reasons, error.reasons());
      if (kind == Failure.Kind.FINAL) {
        finalError = error;
      }
      if (error.code() == ErrorCode.UNSUITABLE || nodeTooSmall) {
        unsuitable = error;
        unsuitableCount++;
      }
      if (error.retryNanos() > 0) {
        retryNanos = Math.min(retryNanos, error.retryNanos());
      }
    }
    driver.onFailure(
        attempt, new Failure(kind, error.message()), toDriverReport(report, error.retryNanos()));
  }

  private static DispatchDriver.@Nullable Report toDriverReport(
      @Nullable HopReport report, long retryNanos) {
    if (report == null) {
      return null;
    }
    HopReport.Payload payload = report.payload();
    HopReport.Alternative other = report.alternative();
    return new DispatchDriver.Report(
        new Load(
            report.inFlight(),
            report.limit(),
            report.queueNanos(),
            report.serviceNanos(),
            0,
            report.modelNanos(),
            RequestCosts.fromMessage(report.cost())),
        report.elapsedNanos(),
        retryNanos,
        payload == null ? null : RouterPayloads.read(payload),
        other == null
            ? null
            : new DispatchDriver.RelayedLoad(
                other.node(),
                new Load(other.inFlight(), other.limit(), other.queueNanos(), other.serviceNanos()),
                other.ageNanos()));
  }

  /**
   * Handles the complete response of an attempt.
   *
   * @return true if the response must go to the client, false if the attempt was abandoned
   */
  final boolean onAnswer(Attempt attempt, @Nullable HopReport report) {
    // Release resources before replying, so that the client's next request finds them free.
    if (!driver.onAnswer(attempt, toDriverReport(report, 0))) {
      return false;
    }
    logEnd(attempt, RequestText.ANSWERED);
    succeed(attempt.peer() == null);
    return true;
  }

  /** Ends the request as answered, by this node alone or not. */
  final void succeed(boolean here) {
    finish();
    node.outcomes().addAnswered(here);

    if (span != null) {
      span.end();
    }
  }

  final void end(ServingError error) {
    if (ended) {
      return;
    }
    driver.end();
    finish();
    if (!inbound.isOneOfSeveral()) {
      node.outcomes().addFailed(error.code());
    }
    withTraceId(() ->
        log.debug(
            "request for model '{}' failed: {}: {}",
            request.model(),
            error.code(),
            error.message()));
    if (span != null) {
      span.fail(error);
    }
    fail(node.overload().withJitter(request, error));
  }

  private void finish() {
    ended = true;
    endParts.run();
    release.run();
    node.outcomes().addEnded(request.isEntering(), elapsedNanos());
  }

  /** Adds the trace id to a log statement, if the request is traced. */
  private void withTraceId(Runnable line) {
    if (span == null) {
      line.run();
      return;
    }
    MDC.put("trace_id", span.traceId());
    try {
      line.run();
    } finally {
      MDC.remove("trace_id");
    }
  }

  /** Joins the names of the visited nodes with commas. A name with a comma becomes a short id. */
  final String path() {
    StringBuilder path = new StringBuilder();
    for (NodeId id : request.path().visited()) {
      path.append(nameInPath(id)).append(',');
    }
    return path.append(nameInPath(node.self())).toString();
  }

  private String nameInPath(NodeId id) {
    String name = node.view().nameOf(id);
    return name.contains(",") ? id.shortName() : name;
  }
}
