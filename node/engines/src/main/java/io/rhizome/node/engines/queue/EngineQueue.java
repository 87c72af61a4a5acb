// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.queue;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.SerialContext;
import io.rhizome.node.engines.probe.EngineHealth;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.response.DeferredCall;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.admission.Admission;
import io.rhizome.scheduler.admission.EnginePace;
import io.rhizome.scheduler.admission.EngineSlots;
import io.rhizome.scheduler.admission.Ticket;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The requests for one model of an engine. Drives {@link Admission}, so that they wait here by
 * class and tenant until the engine has a slot, and measures the answers. Thread-safe; no callback
 * runs under the lock.
 */
public final class EngineQueue {
  private static final Logger log = LoggerFactory.getLogger(EngineQueue.class);

  /** The most requests that wait. Further ones displace others, or are rejected as overload. */
  static final int CAPACITY = 512;

  /**
   * A request gives up its slot if its client takes nothing for this long. The engine writes on
   * into the connection's buffers, and its own slot becomes free without the node seeing it.
   */
  static final long STALL_NANOS = 2_000_000_000L;

  private static final int FIRST_ERROR_STATUS = 400;

  private final String engine;
  private final LongSupplier clock;
  private final EngineSlots slots = new EngineSlots();
  private final Admission<Run> admission = new Admission<>(slots, CAPACITY);
  private final EnginePace pace = new EnginePace();
  private final ProgressWatch progress = new ProgressWatch();

  /** The requests that wait or have a slot, the oldest first. */
  private final Set<Run> runs = new LinkedHashSet<>();

  /** The requests at the engine, also those that have lost their slot. */
  private final Set<Run> atEngine = new LinkedHashSet<>();

  /**
   * The requests that were at the engine when it closed its port. A new process may open the port
   * while the old one still holds them, so only their own bytes show that they live.
   */
  private final Set<Run> draining = new LinkedHashSet<>();

  private long drainProgressNanos;

  /** True if a chunk has come since the last call of {@link #takeChunkNanos}. */
  private boolean hasNewChunk;

  private long chunkNanos;

  /** Carries out decisions in order. A send that fails at once does not recurse into the next. */
  private final SerialContext decisions =
      new SerialContext(error -> log.error("unexpected error in the queue of an engine", error));

  /** The number of {@link #runs} whose answer has begun. */
  private int answering;

  public EngineQueue(String engine, LongSupplier clock) {
    this.engine = engine;
    this.clock = clock;
  }

  /**
   * Queues a request.
   *
   * @param send gives the request to the engine, when its turn has come
   */
  public StreamHandle offer(
      EngineModel model,
      EngineRequest request,
      Requester requester,
      Function<ResponseListener, StreamHandle> send,
      ResponseListener listener) {
    Run run = new Run(model, request, requester, send, listener);
    synchronized (this) {
      slots.declare(model.slots());
      runs.add(run);
      schedule(admission.offer(clock.getAsLong(), run.ticket));
    }
    decisions.drain();
    return run;
  }

  /** The load, with {@code others} requests at the engine for its other models. */
  public synchronized Load load(int others) {
    long now = clock.getAsLong();
    Load load = pace.load(now, runs.size() + others, runs.size() - answering);
    long lateNanos = progress.lateNanos(now, admission.running() > 0, load.serviceNanos());
    return new Load(
        load.inFlight(), load.limit(), load.queueNanos() + lateNanos, load.serviceNanos());
  }

  /** The number of requests that have a slot. */
  public synchronized int running() {
    return admission.running();
  }

  /** Returns the time of the latest chunk, if one has come since the last call. */
  public synchronized OptionalLong takeChunkNanos() {
    OptionalLong taken = hasNewChunk ? OptionalLong.of(chunkNanos) : OptionalLong.empty();
    hasNewChunk = false;
    return taken;
  }

  public synchronized boolean isIdle() {
    return runs.isEmpty() && atEngine.isEmpty();
  }

  /**
   * Judges whether the engine still computes for the model, and tests it if that is in doubt. Call
   * it a few times a second.
   *
   * @param loaded whether the engine has the model in memory now
   * @param test asks the engine for an embedding if given true, else for one token of a chat, and
   *     tells whether it answered
   * @return true if the model is stuck
   */
  public boolean watchProgress(boolean loaded, Function<Boolean, CompletableFuture<Boolean>> test) {
    boolean stuck;
    boolean embeds;
    synchronized (this) {
      long now = clock.getAsLong();
      if (progress.needsReview(now)) {
        List<Run> running = runs.stream().filter(run -> run.sent != null).toList();
        boolean loading = !loaded || running.stream().anyMatch(Run::mayLoadModel);
        progress.review(now, running.stream().map(run -> run.work).toList(), loading);
      }
      stuck = progress.isStuck();
      embeds = progress.embeds();
      if (!progress.startTest(now)) {
        return stuck;
      }
    }
    var _ = test.apply(embeds).thenAccept(this::onTest);
    return stuck;
  }

  private synchronized void onTest(boolean answered) {
    progress.onTest(clock.getAsLong(), answered);
  }

  /** Fails the requests that wait for bytes, so that another engine gets or continues them. */
  public void giveUpWaiting() {
    List<Run> stuck = new ArrayList<>();
    synchronized (this) {
      // The newest go first, or they would be sent in place of the older ones.
      Stream.concat(atEngine.stream(), runs.stream())
          .distinct()
          .filter(Run::waitsForEngine)
          .forEach(run -> stuck.add(0, run));
    }
    stuck.forEach(Run::giveUp);
  }

  /** The engine refuses new connections. */
  public synchronized void onPortClosed() {
    if (draining.addAll(atEngine)) {
      drainProgressNanos = clock.getAsLong();
    }
  }

  /**
   * Fails the requests that the engine will never finish. They may have no other engine to go to,
   * so this takes more evidence than a move does.
   *
   * @param down whether the engine fails its probes, and has had its time to drain
   */
  public void giveUpIfStopped(boolean down) {
    if (hasStopped(down)) {
      giveUpWaiting();
    } else {
      abandoned().forEach(Run::giveUp);
    }
  }

  private synchronized boolean hasStopped(boolean down) {
    if (!down && !progress.isStuck()) {
      return false;
    }
    long now = clock.getAsLong();
    List<Run> silent = atEngine.stream().filter(Run::waitsForEngine).toList();
    if (silent.isEmpty() || !silent.stream().allMatch(run -> run.isSilent(now))) {
      return false;
    }
    if (!down) {
      // A request without an answer may be queued behind work that the node does not see.
      return silent.stream().anyMatch(Run::expectsToken);
    }
    return silent.stream().allMatch(Run::expectsToken)
        || progress.outlasts(
            now,
            silent.stream().map(run -> run.work).toList(),
            silent.stream().anyMatch(Run::mayLoadModel));
  }

  private synchronized List<Run> abandoned() {
    long now = clock.getAsLong();
    return now - drainProgressNanos < EngineHealth.DRAIN_NANOS
        ? List.of()
        : draining.stream().filter(run -> run.isSilent(now)).toList();
  }

  /**
   * Takes the slots from requests whose clients have stalled, and rejects those that may wait no
   * longer. Call it a few times a second.
   */
  public void tick() {
    synchronized (this) {
      long now = clock.getAsLong();
      for (Run run : List.copyOf(runs)) {
        if (run.begun && run.demand <= 0 && now - run.progressNanos >= STALL_NANOS) {
          run.leave(false);
        } else if (run.sent == null
            && now - run.queuedNanos >= run.maxWaitNanos
            && admission.cancel(now, run.ticket)) {
          run.reject("no slot of the engine became free in time", 0);
        }
      }
    }
    decisions.drain();
  }

  /** Records the decisions under the lock. The caller drains {@link #decisions} outside it. */
  private void schedule(Admission.Change<Run> change) {
    for (Admission.Refused<Run> refused : change.refused()) {
      refused.ticket().work().reject("the engine is busy: " + refused.why(), refused.retryNanos());
    }
    for (Ticket<Run> expired : change.expired()) {
      expired.work().reject("the deadline passed in the queue for the engine", 0);
    }
    change.run().forEach(ticket -> ticket.work().start());
  }

  /** A request that waits for the engine or runs there. The lock of the queue guards its state. */
  private final class Run implements StreamHandle, ResponseListener {
    private final Ticket<Run> ticket;
    private final Priority priority;
    private final SilentWork work;
    private final long queuedNanos = clock.getAsLong();
    private final long maxWaitNanos;
    private final Function<ResponseListener, StreamHandle> send;
    private final ResponseListener listener;
    private final ResponseListener chunkListener;
    private final DeferredCall call = new DeferredCall();

    /** False if the time of the answer says nothing about the model: it loads, or has failed. */
    private boolean timed;

    private EngineSlots.@Nullable Sent sent;
    private long sentNanos;
    private int position;
    private int prefillsAhead;
    private boolean begun;
    private long begunNanos;

    /** The chunks that the client is ready to take. */
    private long demand;

    private long chunksPassed;
    private byte[] lastChunk = {};

    /** The time since which the request has waited, for the engine or for its client. */
    private long progressNanos;

    private volatile boolean givenUp;

    Run(
        EngineModel model,
        EngineRequest request,
        Requester requester,
        Function<ResponseListener, StreamHandle> send,
        ResponseListener listener) {
      this.ticket =
          new Ticket<>(
              model.ownName(),
              requester.tenant(),
              requester.priority(),
              requester.deadlineNanos(),
              this);
      this.priority = requester.priority();
      this.work = new SilentWork(request);
      this.maxWaitNanos = request.maxWaitNanos();
      this.timed = model.loaded();
      this.send = send;
      this.listener = listener;
      this.chunkListener = listener.chunkListener();
    }

    private void start() {
      sentNanos = clock.getAsLong();
      progressNanos = sentNanos;
      atEngine.add(this);
      if (runs.stream().allMatch(run -> run.sent == null)) {
        progress.onFirstRequest(sentNanos);
      }
      sent = slots.onSent(sentNanos);
      position = admission.running();
      prefillsAhead = position - 1 - answering;
      decisions.executeLater(this::send);
    }

    private void send() {
      try {
        call.set(send.apply(this));
      } catch (RuntimeException e) {
        log.error("unexpected error in a request for {}", engine, e);
        onFailed(new ServingError(ErrorCode.UNAVAILABLE, "internal error"));
      }
    }

    private void reject(String why, long retryNanos) {
      runs.remove(this);
      decisions.executeLater(
          () -> listener.onFailed(new ServingError(ErrorCode.OVERLOADED, why, retryNanos)));
    }

    /** Frees the slot, if the request still has it. */
    private void leave(boolean complete) {
      if (sent == null || !runs.remove(this)) {
        return;
      }
      long now = clock.getAsLong();
      boolean measured = begun && timed;
      answering -= begun ? 1 : 0;
      if (measured) {
        pace.onEnd(begunNanos, now);
      }
      if (measured && complete) {
        slots.onAnswered(now, sent);
      } else if (measured) {
        slots.onCutShort(now, sent);
      } else {
        slots.onDropped(sent);
      }
      schedule(admission.onEnd(now, ticket, measured && complete ? now - sentNanos : -1));
    }

    private boolean waitsForEngine() {
      return !begun || demand > 0;
    }

    private boolean isSilent(long nowNanos) {
      return waitsForEngine() && nowNanos - progressNanos >= EngineHealth.DRAIN_NANOS;
    }

    /** True between two tokens of a stream. Some engines send one chunk before the prefill. */
    private boolean expectsToken() {
      return chunksPassed > 1 && work.tokens() == 0;
    }

    private boolean mayLoadModel() {
      return !begun && !timed;
    }

    private void giveUp() {
      givenUp = true;
      cancel();
    }

    @Override
    public void request(int chunks) {
      synchronized (EngineQueue.this) {
        if (!waitsForEngine() && chunks > 0) {
          progressNanos = clock.getAsLong();
        }
        demand += chunks;
      }
      call.request(chunks);
    }

    @Override
    public void cancel() {
      boolean waited;
      synchronized (EngineQueue.this) {
        waited =
            runs.contains(this)
                && !LastEvent.isIn(lastChunk)
                && admission.cancel(clock.getAsLong(), ticket)
                && runs.remove(this);
        if (!givenUp && sent != null && runs.contains(this)) {
          progress.onCancelled(clock.getAsLong(), work);
        }
      }
      if (waited) {
        onFailed(ServingError.cancelled());
      } else {
        call.cancel();
      }
    }

    @Override
    public void onHead(int status, Map<String, String> headers) {
      synchronized (EngineQueue.this) {
        begun = true;
        begunNanos = clock.getAsLong();
        progressNanos = begunNanos;
        progress.onBytes(begunNanos);
        answering++;
        timed &= status < FIRST_ERROR_STATUS;
        if (timed && sent != null) {
          progress.onMeasured(work, begunNanos - sentNanos);
          pace.onBegin(position, prefillsAhead, begunNanos - sentNanos);
          boolean whole = headers.getOrDefault("content-type", "").startsWith("application/json");
          pace.onDelayed(prefillsAhead, begunNanos - sentNanos, !whole);
          slots.onFirstByte(begunNanos, sent);
          schedule(admission.onLimitChanged(begunNanos));
        }
      }
      listener.onHead(status, withTime(headers));
      decisions.drain();
    }

    private Map<String, String> withTime(Map<String, String> headers) {
      Map<String, String> all = RequestTiming.ofModel(begunNanos - sentNanos).addTo(headers);
      if (timed && priority == Priority.BATCH) {
        all.put(
            ResponseListener.ENGINE_MICROS,
            Long.toString(TimeUnit.NANOSECONDS.toMicros(begunNanos - sentNanos)));
      }
      return all;
    }

    @Override
    public void onChunk(byte[] bytes) {
      synchronized (EngineQueue.this) {
        demand--;
        progressNanos = clock.getAsLong();
        progress.onBytes(progressNanos);
        hasNewChunk = true;
        chunkNanos = progressNanos;
        chunksPassed++;
        lastChunk = bytes;
        if (draining.contains(this)) {
          drainProgressNanos = progressNanos;
        }
      }
      chunkListener.onChunk(bytes);
    }

    @Override
    public void onCompleted() {
      end(true);
      listener.onCompleted();
    }

    @Override
    public void onFailed(ServingError failure) {
      if (failure.response() != null && failure.code() != ErrorCode.OVERLOADED) {
        synchronized (EngineQueue.this) {
          progress.onBytes(clock.getAsLong());
        }
      }
      end(false);
      listener.onFailed(
          givenUp
              ? new ServingError(ErrorCode.MAY_HAVE_RUN, "the engine does not answer")
              : failure);
    }

    private void end(boolean complete) {
      synchronized (EngineQueue.this) {
        atEngine.remove(this);
        draining.remove(this);
        leave(complete);
      }
      decisions.drain();
    }
  }
}
