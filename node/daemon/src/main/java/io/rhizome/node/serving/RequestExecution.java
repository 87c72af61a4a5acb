// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving;

import io.grpc.SynchronizationContext;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.protocol.HopMetadata;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.node.protocol.HopReport.Outcome;
import io.rhizome.node.runtime.Timers;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Dispatch;
import io.rhizome.scheduler.DispatchDriver;
import io.rhizome.scheduler.DispatchDriver.Attempt;
import io.rhizome.scheduler.DispatchError;
import io.rhizome.scheduler.Explanation;
import io.rhizome.scheduler.Failure;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouterWord;
import io.rhizome.scheduler.Step;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/**
 * Serves one request: a {@link DispatchDriver} tries it here or at peers, and the client hears of
 * the end once. Subclasses say what an attempt is, and what the client gets.
 *
 * <p>All state is touched in the {@link SynchronizationContext} only, one task at a time, on
 * whichever thread brought the news.
 */
abstract class RequestExecution implements DispatchDriver.Port {
  private static final Logger log = LoggerFactory.getLogger(RequestExecution.class);

  final Serving serving;
  final Tracing.@Nullable Span span;
  final SynchronizationContext context =
      new SynchronizationContext((thread, error) -> onDefect(error));
  private final LoadDomain domain;
  private final Timers timers;
  private final InFlightBytes.Hold hold;
  private final long startedNanos;
  private Request request;
  private DispatchDriver driver;
  private @Nullable ServingError finalError;
  private int rejections;

  /** The number of rejections as unsuitable, and the last of them. */
  private int objections;

  private @Nullable ServingError unsuitable;
  private long retryNanos = Long.MAX_VALUE;
  private boolean ended;

  /**
   * An execution that has not begun.
   *
   * @param hold the memory of the request, given back at its end
   */
  RequestExecution(
      Serving serving,
      Request request,
      Timers timers,
      @Nullable TraceContext caller,
      InFlightBytes.Hold hold,
      Dispatch dispatch) {
    this.serving = serving;
    this.domain = serving.domains.of(request.model());
    this.request = request;
    this.timers = timers;
    this.hold = hold;
    this.startedNanos = serving.clock.getAsLong();
    this.driver = new DispatchDriver(this, domain.peers(), request, dispatch);
    Tracing tracing = serving.tracing;
    this.span = tracing == null ? null : tracing.arrived(request, caller);
  }

  /** Makes an attempt at this node. */
  abstract Attempt newAttempt(Step.RunHere step);

  /** Makes an attempt at a peer. */
  abstract PeerAttempt newAttempt(Step.Forward step);

  /** Tells the client that there is no answer, or no more of it. */
  abstract void fail(ServingError error);

  void start() {
    context.execute(driver::start);
  }

  /** Ends the request of a client that went away. */
  public void cancel() {
    context.execute(() -> end(new ServingError(ErrorCode.CANCELLED, "cancelled by the caller")));
  }

  /** Begins anew with another request, after the one before failed. */
  final void restart(Request next, Dispatch dispatch) {
    request = next;
    finalError = null;
    driver = new DispatchDriver(this, domain.peers(), next, dispatch);
    driver.start();
  }

  final DispatchDriver driver() {
    return driver;
  }

  final boolean hasEnded() {
    return ended;
  }

  private void onDefect(Throwable error) {
    logged(() -> log.error("request for model '{}' met a defect", request.model(), error));
    context.execute(() -> end(new ServingError(ErrorCode.INTERNAL, "internal error")));
  }

  @Override
  public final ClusterView view() {
    return domain.view(serving.clock.getAsLong());
  }

  @Override
  public final void ask(Step.Ask step) {
    domain.questions().ask(step.nodes(), request.model(), step.router());
  }

  @Override
  public final void onRejected(Attempt attempt, Failure failure) {
    rejections++;
    serving.counters.addRejection(attempt.peer() == null, failure.kind());
  }

  @Override
  public final void onDoubt(NodeId peer, boolean connection) {
    if (!connection) {
      serving.counters.addRejection(false, Failure.Kind.SILENT);
    }
    domain.questions().failed(peer, connection);
  }

  @Override
  public final void onWord(NodeId peer, RouterWord word) {
    serving.words.heard(peer, request.model(), word);
  }

  @Override
  public final Runnable schedule(Runnable task, long atNanos) {
    long delay = Math.max(0, atNanos - serving.clock.getAsLong());
    return timers.schedule(() -> context.execute(task), delay)::cancel;
  }

  @Override
  public void onFailed(DispatchError error) {
    end(errorOf(error));
  }

  @Override
  public final Attempt attempt(Step.RunHere step) {
    onAttempt(step.attempt());
    return newAttempt(step);
  }

  @Override
  public final Attempt attempt(Step.Forward step) {
    onAttempt(step.attempt());
    return newAttempt(step);
  }

  /** Counts an attempt that is about to begin, and attaches to the trace why it goes there. */
  private void onAttempt(int number) {
    explain();
    if (number > 1) {
      serving.counters.addRetry();
    }
  }

  private void explain() {
    if (span != null && span.isRecorded()) {
      Explanation why = driver.explain();
      if (why != null) {
        span.decided(why, serving.view::nameOf);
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
    ServingError objection = unsuitable;
    if (objection != null && objections == rejections && code.outcome() == Outcome.REFUSED) {
      return objection;
    }
    // A model that the mesh has heard of is out of reach, not unknown.
    if (code == ErrorCode.UNKNOWN_MODEL
        && serving.view.isKnown(request.model(), request.version())) {
      code = ErrorCode.UNAVAILABLE;
    }
    // The entry, which knows whether it may run twice, must not take it for one that did not run.
    if (!request.isEntering() && error.mayHaveRun() && code.outcome() == Outcome.REFUSED) {
      return new ServingError(ErrorCode.MAY_HAVE_RUN, error.message());
    }
    // Another node may be allowed what this node's policy forbids: the entry goes on.
    if (code == ErrorCode.FORBIDDEN && !request.isEntering()) {
      code = ErrorCode.UNAVAILABLE;
    }
    if (error.retryNanos() > 0) {
      retryNanos = Math.min(retryNanos, error.retryNanos());
    }
    long retry = code.retryLater() && retryNanos != Long.MAX_VALUE ? retryNanos : 0;
    return new ServingError(code, error.message(), retry);
  }

  /** An attempt failed; {@code report} is what the peer says of itself, if one does. */
  final void onFailure(Attempt attempt, ServingError error, @Nullable HopReport report) {
    if (driver.isPending(attempt)) {
      if (error.code().failure() == Failure.Kind.FINAL) {
        finalError = error;
      }
      if (error.code() == ErrorCode.UNSUITABLE) {
        unsuitable = error;
        objections++;
      }
      if (error.retryNanos() > 0) {
        retryNanos = Math.min(retryNanos, error.retryNanos());
      }
    }
    driver.onFailure(
        attempt,
        new Failure(error.code().failure(), error.message()),
        read(report, error.retryNanos()));
  }

  private static DispatchDriver.@Nullable Report read(@Nullable HopReport report, long retryNanos) {
    if (report == null) {
      return null;
    }
    HopReport.Word word = report.word();
    HopReport.Alternative other = report.alternative();
    return new DispatchDriver.Report(
        new Load(report.inFlight(), report.limit(), report.queueNanos(), report.serviceNanos()),
        report.elapsedNanos(),
        retryNanos,
        word == null ? null : RouterPayloads.read(word),
        other == null
            ? null
            : new DispatchDriver.Hearsay(
                other.node(),
                new Load(other.inFlight(), other.limit(), other.queueNanos(), other.serviceNanos()),
                other.ageNanos()));
  }

  /**
   * The request was answered, to the end, if anybody waits for that attempt.
   *
   * @return whether somebody does: then the client is to be told
   */
  final boolean onAnswer(Attempt attempt, @Nullable HopReport report) {
    // First what it lets go, so that the client's next request finds it gone.
    if (!driver.onAnswer(attempt, read(report, 0))) {
      return false;
    }
    finish();
    serving.counters.addAnswered(attempt.peer() == null);
    if (span != null) {
      span.end();
    }
    return true;
  }

  final void end(ServingError error) {
    if (ended) {
      return;
    }
    driver.end();
    finish();
    serving.counters.addFailed(error.code());
    logged(
        () ->
            log.debug(
                "request for model '{}' failed: {}: {}",
                request.model(),
                error.code(),
                error.message()));
    if (span != null) {
      span.fail(error);
    }
    fail(error);
  }

  private void finish() {
    ended = true;
    hold.release();
    serving.underWay.decrementAndGet();
    serving.counters.addEnded(request.isEntering(), serving.clock.getAsLong() - startedNanos);
  }

  /** Logs with the trace's id beside the line, if the request is traced. */
  private void logged(Runnable line) {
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

  /** The nodes on the way, separated by commas: their names, or ids where a name has a comma. */
  final String path() {
    return Stream.concat(request.path().visited().stream(), Stream.of(serving.self))
        .map(
            id -> {
              String name = serving.view.nameOf(id);
              return name.contains(",") ? id.shortName() : name;
            })
        .collect(Collectors.joining(","));
  }

  /** An attempt at a peer, which says itself how it ends. */
  abstract class PeerAttempt extends Attempt implements Forwarder.Failures {
    private final Step.Forward step;
    private Tracing.@Nullable Span below;
    private Cancellable sent = () -> {};

    PeerAttempt(Step.Forward step) {
      super(step);
      this.step = step;
    }

    /** Sends the request. */
    abstract Cancellable send(NodeId to, HopMetadata hop, @Nullable TraceContext trace);

    @Override
    protected final void begin() {
      Request onward = request.forwardedBy(serving.self, step.target());
      HopMetadata hop =
          new HopMetadata(
              TimeUnit.NANOSECONDS.toMicros(step.timeoutNanos()),
              onward.path().hopLimit(),
              onward.model(),
              onward.version(),
              onward.path().visited(),
              onward.client().tenant(),
              onward.client().origin(),
              onward.priority().level(),
              step.target(),
              onward.alias());
      serving.counters.addHop();
      below = span == null ? null : span.forward(serving.view.nameOf(step.to()));
      sent = send(step.to(), hop, below == null ? null : below.context());
    }

    @Override
    protected final void cancel() {
      sent.cancel();
    }

    /** Ends the span of this attempt, which the peer answered. */
    final void traceAnswer(@Nullable HopReport report) {
      if (below != null) {
        traceReport(below, report);
        below.end();
      }
    }

    private static void traceReport(Tracing.Span span, @Nullable HopReport report) {
      if (report != null) {
        span.reported(report);
      }
    }

    @Override
    public final void onFailure(ServingError error, @Nullable HopReport report) {
      if (below != null) {
        traceReport(below, report);
        below.fail(error);
      }
      context.execute(() -> RequestExecution.this.onFailure(this, error, report));
    }

    @Override
    public final void onBroken(String why, boolean sent) {
      if (below != null) {
        below.fail(why);
      }
      Failure.Kind kind = sent ? Failure.Kind.BROKEN : Failure.Kind.REFUSED;
      context.execute(() -> driver.onBroken(this, new Failure(kind, why)));
    }
  }
}
