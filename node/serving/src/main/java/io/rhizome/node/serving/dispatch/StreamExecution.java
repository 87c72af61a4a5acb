// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.protocol.AnsweringModel;
import io.rhizome.node.protocol.HopMetadata;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.serving.dispatch.reply.Continuation;
import io.rhizome.node.serving.dispatch.reply.StreamReply;
import io.rhizome.node.serving.dispatch.share.RowsAnswer;
import io.rhizome.node.serving.dispatch.stats.ModelCounters;
import io.rhizome.node.serving.engine.EngineFailure;
import io.rhizome.node.serving.engine.EngineListener;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.engine.StreamHandle;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Dispatch;
import io.rhizome.scheduler.DispatchDriver.Attempt;
import io.rhizome.scheduler.DispatchError;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.Step;
import io.rhizome.scheduler.prompts.EngineCache;
import io.rhizome.scheduler.prompts.Prompt;
import io.rhizome.scheduler.prompts.PromptLookup;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Executes a request for an engine's model and streams the response. If a client's stream breaks
 * off, its {@link StreamRecovery} may restart the execution with a request for the rest.
 */
final class StreamExecution extends RequestExecution implements StreamHandle {
  /** A stream without a chunk for this long may be about to break. */
  private static final long STALL_NANOS = 500_000_000L;

  private static final int JOINED_CHUNK_BYTES = 64 << 10;

  /** The rest of a shared request's answer, which the client has not taken yet. */
  private @Nullable ByteBuffer joined;

  private InboundStream inbound;
  private final Function<Request, Dispatch> dispatches;

  /** Null unless the answer is text for a client of this node. */
  private final @Nullable StreamRecovery recovery;

  private EngineRefusals refusals = new EngineRefusals();
  private final StreamReply reply;

  /** Runs once, when an engine starts to respond or the request ends before that. */
  private final Runnable onWaitEnded;

  private final Requester requester;
  private final PromptLookup lookup;

  /** The call of the latest attempt: there is one at a time, as streams are not hedged. */
  private StreamHandle call = StreamHandle.NONE;

  /** The number of chunks that the client is ready to take. */
  private int wanted;

  /** The last time at which a chunk came, or the client asked for the next. */
  private long lastProgressNanos;

  private Runnable idleTimer = () -> {};

  /** True until an engine begins to answer. */
  private boolean waiting = true;

  StreamExecution(
      ServingContext node,
      InboundStream inbound,
      Runnable release,
      Runnable onWaitEnded,
      Function<Request, Dispatch> dispatches,
      Requester requester,
      @Nullable StreamRecovery recovery,
      StreamReply reply) {
    super(
        node,
        inbound.request(),
        inbound.timers(),
        inbound.caller(),
        release,
        dispatches.apply(inbound.request()));
    this.recovery = recovery;
    this.dispatches = dispatches;
    this.inbound = inbound;
    this.reply = reply;
    this.onWaitEnded = onWaitEnded;
    this.requester = requester;
    this.lookup = new PromptLookup(inbound.prompt(), domain.prompts());
  }

  @Override
  public ClusterView view() {
    return lookup.over(super.view());
  }

  @Override
  void start() {
    lastProgressNanos = node.clock().getAsLong();
    if (inbound.request().isEntering()) {
      context.execute(this::watchIdle);
      LoadRefresh.run(
          domain, inbound.request(), lookup, inbound.timers(), lastProgressNanos, super::start);
    } else {
      super.start();
    }
  }

  /** Schedules the idle timeout, counted from the last progress. */
  private void watchIdle() {
    idleTimer = schedule(this::onIdleTimer, lastProgressNanos + node.streamIdleNanos());
  }

  private void onIdleTimer() {
    if (node.clock().getAsLong() - lastProgressNanos < node.streamIdleNanos()) {
      watchIdle();
      return;
    }
    String who = wanted > 0 ? "the engine sent nothing for " : "the client took nothing for ";
    String why = who + node.streamIdleNanos() / 1_000_000_000 + " s";
    end(
        new ServingError(ErrorCode.DEADLINE_EXCEEDED, why)
            .because(wanted > 0 ? Set.of(Reason.ENGINE_SILENT) : Set.of()));
  }

  @Override
  public void request(int chunks) {
    context.execute(
        () -> {
          if (wanted == 0) {
            lastProgressNanos = node.clock().getAsLong();
          }
          wanted += chunks;
          call.request(chunks);
          sendJoinedChunks();
        });
  }

  @Override
  void sendJoined(RowsAnswer answer) {
    stopWaiting();
    lastProgressNanos = node.clock().getAsLong();
    watchIdle();
    joined = ByteBuffer.wrap(answer.body());
    reply.onHead(200, answer.timing().withRestAsQueue(elapsedNanos()).addTo(answer.headers()));
    sendJoinedChunks();
  }

  private void sendJoinedChunks() {
    for (ByteBuffer rest = joined; rest != null && wanted > 0; rest = joined) {
      byte[] chunk = new byte[Math.min(JOINED_CHUNK_BYTES, rest.remaining())];
      rest.get(chunk);
      wanted--;
      reply.onChunk(chunk);
      if (!rest.hasRemaining()) {
        succeed(false);
        closeStream();
        reply.onCompleted();
      }
    }
  }

  @Override
  Attempt newAttempt(Step.RunHere step) {
    return new Local(step);
  }

  @Override
  RemoteAttempt newAttempt(Step.Forward step) {
    return new Remote(step);
  }

  @Override
  void onFailure(Attempt attempt, ServingError error, @Nullable HopReport report) {
    if (driver().isPending(attempt)) {
      refusals.add(error);
    }
    super.onFailure(attempt, error, report);
  }

  @Override
  public void onFailed(DispatchError error) {
    if (recovery != null && recovery.isStreaming()) {
      ServingError broken = errorOf(error);
      boolean lost = error.kind() == DispatchError.Kind.MAY_HAVE_RUN;
      follow(lost ? recovery.onBreak(broken) : new StreamRecovery.Fail(broken));
    } else if (request().isEntering()
        && !inbound.message().insistsFully()
        && refusals.callsForInsisting(error)) {
      restart(inbound.message().insisting(), request());
    } else if (recovery != null && recovery.isMoving()) {
      follow(recovery.onRefused(inbound.message(), errorOf(error)));
    } else {
      end(errorOf(error).with(refusals.response(error)));
    }
  }

  private void follow(StreamRecovery.Next next) {
    if (next instanceof StreamRecovery.Retry retry) {
      Request first = inbound.request();
      SortedSet<NodeId> avoided = new TreeSet<>(first.path().tried());
      avoided.addAll(retry.avoided());
      restart(retry.message(), first.withPath(first.path().withTried(avoided)));
    } else {
      end(((StreamRecovery.Fail) next).error());
    }
  }

  private void restart(EngineRequest message, Request next) {
    inbound = inbound.with(message);
    refusals = new EngineRefusals();
    restart(next, dispatches.apply(next));
  }

  @Override
  public boolean canContinue() {
    boolean stalled = node.clock().getAsLong() - lastProgressNanos >= STALL_NANOS;
    return recovery != null && recovery.canContinue(request().model(), stalled);
  }

  @Override
  void fail(ServingError error) {
    closeStream();
    if (recovery != null && error.code() == ErrorCode.MAY_HAVE_RUN) {
      sendRemainder(recovery.answer());
      if (recovery.answer().hasOwnEnd()) {
        reply.onCompleted();
        return;
      }
    }
    reply.fail(error);
  }

  /** Sends what was held back. It may be one chunk more than the client asked for. */
  private void sendRemainder(Continuation answer) {
    byte[] remainder = answer.remainder();
    if (remainder.length > 0) {
      reply.onChunk(remainder);
    }
  }

  private void closeStream() {
    joined = null;
    if (recovery != null) {
      recovery.answer().close();
    }
    idleTimer.run();
    stopWaiting();
  }

  private void stopWaiting() {
    if (waiting) {
      waiting = false;
      onWaitEnded.run();
    }
  }

  private void begun(StreamHandle begun) {
    call = begun;
    if (wanted > 0) {
      begun.request(wanted);
    }
  }

  private void onHead(
      Attempt attempt,
      NodeId holder,
      int status,
      Map<String, String> headers,
      RequestTiming timing) {
    if (!driver().onHead(attempt)) {
      return;
    }
    lastProgressNanos = node.clock().getAsLong();
    // A whole answer is not recovered: nothing of it is kept.
    if (recovery != null && (!waiting || Continuation.isStream(status, headers))) {
      recovery.onHead(holder);
    }
    if (waiting) {
      stopWaiting();
      Map<String, String> timed = timing.withRestAsQueue(elapsedNanos()).addTo(headers);
      reply.onHead(status, recovery == null ? timed : recovery.answer().begin(status, timed));
    }
  }

  private void onChunk(Attempt attempt, byte[] bytes) {
    if (driver().isPending(attempt)) {
      lastProgressNanos = node.clock().getAsLong();
      byte[] passed = recovery == null ? bytes : recovery.answer().pass(bytes);
      if (passed.length == 0) {
        call.request(1);
      } else {
        wanted--;
        reply.onChunk(passed);
      }
    }
  }

  private void onCompleted(Attempt attempt, @Nullable HopReport report) {
    Optional<ServingError> broken =
        recovery == null ? Optional.empty() : recovery.answer().breakAtEnd();
    if (broken.isPresent()) {
      onFailure(attempt, broken.get(), report);
    } else if (onAnswer(attempt, report)) {
      closeStream();
      if (recovery != null) {
        sendRemainder(recovery.answer());
      }
      reply.onCompleted();
    }
  }

  static ErrorCode errorCode(EngineFailure.Kind kind) {
    return switch (kind) {
      case OVERLOADED -> ErrorCode.OVERLOADED;
      case REFUSED -> ErrorCode.UNAVAILABLE;
      case UNSUITABLE -> ErrorCode.UNSUITABLE;
      case BROKEN -> ErrorCode.MAY_HAVE_RUN;
      case CANCELLED -> ErrorCode.CANCELLED;
    };
  }

  /** An attempt at an engine of this node. */
  private final class Local extends Attempt implements EngineListener {
    private final Step.RunHere step;
    private StreamHandle engine = StreamHandle.NONE;
    private Runnable endTurn = () -> {};

    Local(Step.RunHere step) {
      super(step);
      this.step = step;
    }

    @Override
    protected void begin() {
      String model = inbound.request().model();
      Load load = domain.ownLoad().apply(node.clock().getAsLong());
      EngineCache.Turn turn = domain.cache().begin(inbound.prompt(), load);
      endTurn = turn::onEnded;
      EngineListener observed = new CacheObserver(turn, this);
      if (node.models().resident().stream().anyMatch(held -> held.model().equals(model))) {
        ModelServerRun run = new ModelServerRun(node, inbound, requester, step, context, observed);
        engine = run;
        run.begin();
      } else {
        ModelCounters counters = node.counters().model(model, step.version());
        EngineListener counted = new CountedReply(observed, counters, node.clock(), () -> {});
        engine = node.engines().call(model, inbound.message(), requester, counted);
      }
      begun(engine);
    }

    @Override
    protected void cancel() {
      endTurn.run();
      engine.cancel();
    }

    @Override
    public void onHead(int status, Map<String, String> headers) {
      context.execute(
          () -> {
            Map<String, String> all = new HashMap<>(headers);
            all.put(StreamReply.SERVED_BY, node.view().nameOf(node.self()));
            all.put(StreamReply.PATH, path());
            all.put(AnsweringModel.NAME_HEADER, inbound.request().model());
            if (engine instanceof ModelServerRun run) {
              all.put(AnsweringModel.VERSION_HEADER, Long.toString(run.version()));
            }
            StreamExecution.this.onHead(this, node.self(), status, all, RequestTiming.in(headers));
          });
    }

    @Override
    public void onChunk(byte[] bytes) {
      context.execute(() -> StreamExecution.this.onChunk(this, bytes));
    }

    @Override
    public void onCompleted() {
      context.execute(() -> StreamExecution.this.onCompleted(this, null));
    }

    @Override
    public void onFailed(EngineFailure failure) {
      ServingError error =
          new ServingError(
              errorCode(failure.kind()),
              failure.message(),
              failure.retryNanos(),
              failure.response(),
              failure.reasons());
      context.execute(() -> onFailure(this, error, null));
    }
  }

  /** An attempt at a peer, which passes the answer of its engine on. */
  private final class Remote extends RemoteAttempt implements Forwarder.StreamResult {
    private final NodeId holder;

    Remote(Step.Forward step) {
      super(StreamExecution.this, step);
      this.holder = Objects.requireNonNullElse(step.target(), step.to());
    }

    @Override
    public Prompt prompt() {
      return inbound.prompt();
    }

    @Override
    Cancellable send(NodeId to, HopMetadata hop, @Nullable TraceContext trace) {
      StreamHandle sent = node.forwarder().stream(to, hop, inbound.message(), trace, this);
      begun(sent);
      return sent::cancel;
    }

    @Override
    public void onHead(int status, Map<String, String> headers) {
      if (status < CacheObserver.FIRST_ERROR_STATUS) {
        domain.prompts().onAnswered(holder, inbound.prompt());
      }
      context.execute(
          () -> StreamExecution.this.onHead(this, holder, status, headers, timing(headers)));
    }

    private RequestTiming timing(Map<String, String> headers) {
      return RequestTiming.in(headers).withRestAsNetwork(roundTripNanos());
    }

    @Override
    public void onChunk(byte[] bytes) {
      context.execute(() -> StreamExecution.this.onChunk(this, bytes));
    }

    @Override
    public void onCompleted(@Nullable HopReport report) {
      traceAnswer(report);
      context.execute(() -> StreamExecution.this.onCompleted(this, report));
    }
  }
}
