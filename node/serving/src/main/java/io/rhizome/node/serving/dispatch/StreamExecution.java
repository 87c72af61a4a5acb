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
import io.rhizome.node.serving.dispatch.share.RowsResponse;
import io.rhizome.node.serving.dispatch.stats.ModelCounters;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.response.EventSplitter;
import io.rhizome.node.serving.response.RequestStats;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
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
final class StreamExecution extends RequestExecution {
  /** A stream without a chunk for this long may be about to break. */
  private static final long STALL_NANOS = 500_000_000L;

  private static final int JOINED_CHUNK_BYTES = 64 << 10;
  private static final int FIRST_ERROR_STATUS = 400;
  private static final int FIRST_SERVER_ERROR_STATUS = 500;

  /** The rest of a shared request's answer, which the client has not taken yet. */
  private @Nullable ByteBuffer joined;

  private final Function<Request, Dispatch> dispatches;

  /** Null unless the answer is text for a client of this node. */
  private final @Nullable StreamRecovery recovery;

  private EngineRefusals refusals = new EngineRefusals();
  private final EventParser events;
  private final ResponseListener chunkListener;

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
      InboundRequest inbound,
      Runnable release,
      Runnable onWaitEnded,
      Function<Request, Dispatch> dispatches,
      Requester requester,
      @Nullable StreamRecovery recovery,
      ResponseListener listener) {
    super(node, inbound, release, dispatches.apply(inbound.request()), listener);
    this.recovery = recovery;
    this.dispatches = dispatches;
    this.events = new EventParser(inbound);
    this.chunkListener = listener.chunkListener();
    this.onWaitEnded = onWaitEnded;
    this.requester = requester;
    this.lookup = new PromptLookup(inbound.forEngine().prompt(), domain.prompts());
  }

  private EngineRequest message() {
    return inbound().forEngine().message();
  }

  @Override
  public ClusterView view() {
    return lookup.over(super.view());
  }

  @Override
  void start() {
    lastProgressNanos = node.clock().getAsLong();
    if (inbound().request().isEntering()) {
      context.execute(this::watchIdle);
      LoadRefresh.run(
          domain, inbound().request(), lookup, inbound().timers(), lastProgressNanos, super::start);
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
    context.execute(() -> {
      if (wanted == 0) {
        lastProgressNanos = node.clock().getAsLong();
      }
      wanted += chunks;
      call.request(chunks);
      sendJoinedChunks();
    });
  }

  @Override
  void sendJoined(RowsResponse answer) {
    lastProgressNanos = node.clock().getAsLong();
    watchIdle();
    joined = ByteBuffer.wrap(answer.body());
    sendHead(200, answer.headers(), answer.timing());
    sendJoinedChunks();
  }

  private void sendJoinedChunks() {
    for (ByteBuffer rest = joined; rest != null && wanted > 0; rest = joined) {
      byte[] chunk = new byte[Math.min(JOINED_CHUNK_BYTES, rest.remaining())];
      rest.get(chunk);
      sendChunk(events.read(chunk, node.clock().getAsLong()));
      if (!rest.hasRemaining()) {
        succeed(false);
        closeStream();
        listener.onCompleted();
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
        && !message().insistsFully()
        && refusals.callsForInsisting(error)) {
      restart(message().insisting(), request());
    } else if (recovery != null && recovery.isMoving()) {
      follow(recovery.onRefused(message(), errorOf(error)));
    } else {
      end(errorOf(error).with(refusals.response(error)));
    }
  }

  private void follow(StreamRecovery.Next next) {
    if (next instanceof StreamRecovery.Retry retry) {
      Request first = inbound().request();
      SortedSet<NodeId> avoided = new TreeSet<>(first.path().tried());
      avoided.addAll(retry.avoided());
      restart(retry.message(), first.withPath(first.path().withTried(avoided)));
    } else {
      end(((StreamRecovery.Fail) next).error());
    }
  }

  private void restart(EngineRequest message, Request next) {
    refusals = new EngineRefusals();
    if (message.continues()) {
      inbound().stats().setContinued();
    }
    restart(message, next, dispatches.apply(next));
  }

  @Override
  public boolean canContinue() {
    boolean stalled = node.clock().getAsLong() - lastProgressNanos >= STALL_NANOS;
    return recovery != null && recovery.canContinue(request().model(), stalled);
  }

  @Override
  void fail(ServingError error) {
    boolean brokeOff = recovery != null && error.code() == ErrorCode.MAY_HAVE_RUN;
    if (brokeOff) {
      sendRemainder();
    }
    closeStream();
    if (brokeOff && Objects.requireNonNull(recovery).answer().hasOwnEnd()) {
      listener.onCompleted();
    } else {
      listener.onFailed(error);
    }
  }

  private void sendHead(int status, Map<String, String> headers, RequestTiming timing) {
    stopWaiting();
    if (status == ErrorCode.INVALID.http() || status == ErrorCode.MODEL_FAILED.http()) {
      inbound().trial().endWithModelError();
    } else if (status >= FIRST_ERROR_STATUS) {
      inbound().trial().end(false);
    }
    listener.onHead(status, events.begin(status, headers, withWaits(timing)));
  }

  private void sendChunk(byte[] bytes) {
    wanted--;
    chunkListener.onChunk(bytes);
    // The listener may find an error in the first chunk, and end the trial itself.
    inbound().trial().end(true);
  }

  /** Sends what was held back. It may be one chunk more than the client asked for. */
  private void sendRemainder() {
    byte[] remainder = events.remainder(node.clock().getAsLong());
    if (remainder.length > 0) {
      sendChunk(remainder);
    }
  }

  private void closeStream() {
    joined = null;
    inbound().trial().end(false);
    events.close();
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
    if (recovery != null && (!waiting || EventSplitter.isStream(status, headers))) {
      recovery.onHead(holder);
    }
    if (waiting) {
      sendHead(status, headers, timing);
    }
  }

  private void onChunk(Attempt attempt, byte[] bytes) {
    if (driver().isPending(attempt)) {
      lastProgressNanos = node.clock().getAsLong();
      byte[] passed = events.read(bytes, lastProgressNanos);
      if (passed.length == 0) {
        call.request(1);
      } else {
        sendChunk(passed);
      }
    }
  }

  private void onCompleted(Attempt attempt, @Nullable HopReport report) {
    Optional<ServingError> broken = events.breakAtEnd();
    if (broken.isPresent()) {
      onFailure(attempt, broken.get(), report);
    } else if (onAnswer(attempt, report)) {
      sendRemainder();
      closeStream();
      listener.onCompleted();
    }
  }

  /** An attempt at an engine of this node. It keeps the model's counters and cache up to date. */
  private final class Local extends Attempt implements ModelServerRun.Listener {
    private final Step.RunHere step;
    private final String model = inbound().request().model();
    private final RequestStats stats = inbound().stats();
    private StreamHandle engine = StreamHandle.NONE;
    private EngineCache.@Nullable Turn turn;

    /** Null until the request goes to an engine. */
    private @Nullable ModelCounters counters;

    private Runnable release = () -> {};
    private long sentNanos;
    private long version;
    private @Nullable ErrorCode statusError;

    Local(Step.RunHere step) {
      super(step);
      this.step = step;
    }

    @Override
    protected void begin() {
      Load load = domain.ownLoad().apply(node.clock().getAsLong());
      turn = domain.cache().begin(requester.prompt(), load);
      if (turn.isInformative()) {
        stats.readTokens();
      }
      if (message().continues()) {
        stats.setContinued();
      }
      if (node.models().resident().stream().anyMatch(held -> held.model().equals(model))) {
        ModelServerRun run = new ModelServerRun(node, inbound(), requester, step, context, this);
        engine = run;
        run.begin();
      } else {
        onSent(step.version(), () -> {});
        engine = node.engines().call(model, message(), requester, this);
      }
      begun(engine);
    }

    @Override
    public void onSent(long sentVersion, Runnable onEnded) {
      version = sentVersion;
      release = onEnded;
      counters = node.counters().model(model, sentVersion);
      sentNanos = node.clock().getAsLong();
    }

    private EngineCache.Turn turn() {
      return Objects.requireNonNull(turn);
    }

    @Override
    protected void cancel() {
      if (turn != null) {
        turn.onEnded();
      }
      engine.cancel();
    }

    @Override
    public void onHead(int status, Map<String, String> headers) {
      if (status < FIRST_ERROR_STATUS) {
        turn().onFirstToken();
      } else {
        statusError =
            status < FIRST_SERVER_ERROR_STATUS ? ErrorCode.INVALID : ErrorCode.MODEL_FAILED;
      }
      context.execute(() -> {
        Map<String, String> all = new HashMap<>(headers);
        all.put(SERVED_BY, node.view().nameOf(node.self()));
        all.put(PATH, path());
        all.put(AnsweringModel.NAME_HEADER, model);
        if (engine instanceof ModelServerRun) {
          all.put(AnsweringModel.VERSION_HEADER, Long.toString(version));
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
      finish(statusError);
      stats.whenStreamEnded(ended -> ended.cachedShare().ifPresent(turn()::onCachedShare));
      context.execute(() -> StreamExecution.this.onCompleted(this, null));
    }

    @Override
    public void onFailed(ServingError error) {
      finish(error.code() == ErrorCode.MAY_HAVE_RUN ? ErrorCode.MODEL_FAILED : error.code());
      context.execute(() -> onFailure(this, error, null));
    }

    private void finish(@Nullable ErrorCode error) {
      release.run();
      turn().onEnded();
      long nanos = node.clock().getAsLong() - sentNanos;
      if (counters != null && error != null) {
        counters.addFailure(error, nanos);
      } else if (counters != null) {
        counters.addSuccess(0, 0, nanos, 0);
        counters.addCost(nanos);
      }
    }
  }

  /** An attempt at a peer, which passes the answer of its engine on. */
  private final class Remote extends RemoteAttempt implements Forwarder.StreamResult {

    Remote(Step.Forward step) {
      super(StreamExecution.this, step);
    }

    @Override
    public Prompt prompt() {
      return requester.prompt();
    }

    @Override
    Cancellable send(NodeId to, HopMetadata hop, @Nullable TraceContext trace) {
      StreamHandle sent = node.forwarder().stream(to, hop, message(), trace, this);
      begun(sent);
      return sent;
    }

    @Override
    public void onHead(int status, Map<String, String> headers) {
      if (status < FIRST_ERROR_STATUS) {
        domain.prompts().onAnswered(holder(), requester.prompt());
      }
      context.execute(
          () -> StreamExecution.this.onHead(this, holder(), status, headers, timing(headers)));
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
      traceAnswer();
      context.execute(() -> StreamExecution.this.onCompleted(this, report));
    }
  }
}
