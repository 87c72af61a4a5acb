// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Drives the {@link Dispatch} of one request, in both the daemon and the simulator. Starts and
 * cancels attempts, reports their results, manages the timer, watches the peers that it waits for,
 * and records measurements in {@link Peers}.
 *
 * <p>Not thread-safe. Calls to the driver and its port must be serialized, and may be reentrant.
 */
public final class DispatchDriver {
  private static final long NEVER = Long.MAX_VALUE;

  /** Indirect load reports older than this are ignored. */
  private static final long MAX_INDIRECT_AGE_NANOS = 1_000_000_000L;

  private final Port port;
  private final Peers peers;
  private final Request request;
  private final Dispatch dispatch;
  private final List<Attempt> pending = new ArrayList<>(2);
  private Runnable timer = () -> {};
  private long timerNanos = NEVER;
  private boolean started;
  private boolean ended;

  /** The driver's access to the local node. Methods must not block. */
  public interface Port {
    /** Returns the current view of the mesh. */
    ClusterView view();

    /** Creates a local attempt without starting it. */
    Attempt attempt(Step.RunHere step);

    /** Creates a remote attempt without starting it. */
    Attempt attempt(Step.Forward step);

    /** Asks nodes for their load. */
    void probeLoad(Step.ProbeLoad step);

    /**
     * Asks a peer for its load now, however recently it was asked. Runs {@code ended} at most once,
     * after the answer or the failure is recorded in {@link Peers}.
     */
    void askLoad(NodeId peer, String router, Runnable ended);

    /** Called when a pending attempt fails. */
    default void onRejected(Attempt attempt, Failure failure) {}

    /**
     * Called when an attempt fails without a response from the peer.
     *
     * @param connection true for a connection that failed or is silent, false for a time-out
     */
    void onUnresponsive(NodeId peer, boolean connection);

    /**
     * Returns the time since bytes of any request or answer last came from a peer; {@link
     * Long#MAX_VALUE} if that is unknown. The peer's load reports count in any case.
     */
    default long silentNanos(NodeId peer) {
      return NEVER;
    }

    /** Returns the time that the link to a peer may add to an exchange. */
    default long allowanceNanos(NodeId peer) {
      return 0;
    }

    /**
     * True if another holder can continue the stream that has begun. Only then is it given up for a
     * silence, which may still end by itself.
     */
    default boolean canContinue() {
      return false;
    }

    /** Called with a router payload received from a peer. */
    void onPayload(NodeId peer, RouterPayload payload);

    /** The request failed. Nothing is running any more. */
    void onFailed(DispatchError error);

    /** Schedules a task. The returned action cancels it on a best-effort basis. */
    Runnable schedule(Runnable task, long atNanos);
  }

  /** An attempt to run the request. The port reports its result to the driver at most once. */
  public abstract static class Attempt {
    private final int number;
    private final Step.@Nullable Forward forward;
    private long sentNanos;

    /** The watches of the holder and of its relay; empty if the attempt cannot move. */
    private List<PeerWatch> watches = List.of();

    private boolean streaming;
    private boolean suspected;

    /** An attempt at this node. */
    protected Attempt(Step.RunHere step) {
      this.number = step.attempt();
      this.forward = null;
    }

    /** An attempt at a peer. */
    protected Attempt(Step.Forward step) {
      this.number = step.attempt();
      this.forward = step;
    }

    /** Sends or runs the request. The attempt may complete before this method returns. */
    protected abstract void begin();

    /** Cancels the attempt because its result is no longer needed. */
    protected abstract void cancel();

    /** Tells the owner of the attempt's path that nothing has come from the next hop lately. */
    protected void onQuiet() {}

    /** The next hop; null for a local attempt. */
    public final @Nullable NodeId peer() {
      return forward == null ? null : forward.to();
    }
  }

  /**
   * The status that a peer reports at the end of an attempt.
   *
   * @param load the peer's load
   * @param elapsedNanos the time that the request spent on the peer
   * @param retryNanos the retry delay of an overloaded peer; 0 if unknown
   * @param payload the router payload, or null
   * @param other a holder that an overloaded peer suggests instead, or null
   */
  public record Report(
      Load load,
      long elapsedNanos,
      long retryNanos,
      @Nullable RouterPayload payload,
      @Nullable RelayedLoad other) {}

  /** A node's load as reported by another node. */
  public record RelayedLoad(NodeId node, Load load, long ageNanos) {}

  /** Creates the driver for a new request. */
  public DispatchDriver(Port port, Peers peers, Request request, Dispatch dispatch) {
    this.port = port;
    this.peers = peers;
    this.request = request;
    this.dispatch = dispatch;
  }

  /** Begins the first attempt, after the answers to the router's {@link Inquiry} if it has one. */
  public void start() {
    PendingInquiry inquiry = dispatch.inquire(port.view());
    if (inquiry == null || inquiry.probed.isEmpty()) {
      startAttempts();
      return;
    }
    timer = port.schedule(this::startAttempts, inquiry.untilNanos);
    for (NodeId peer : inquiry.probed) {
      port.askLoad(
          peer,
          dispatch.routerName(),
          () -> {
            if (inquiry.onProbeEnded(port.view().nowNanos(), peer, peers)) {
              startAttempts();
            }
          });
    }
  }

  private void startAttempts() {
    if (!started && !ended) {
      started = true;
      executeSteps(dispatch.start(port.view()));
    }
  }

  /** True if no attempt is running. */
  public boolean isIdle() {
    return pending.isEmpty();
  }

  /** True if the attempt has neither completed nor been abandoned. */
  public boolean isPending(Attempt attempt) {
    return pending.contains(attempt);
  }

  /** See {@link Dispatch#explain}. */
  public @Nullable Explanation explain() {
    return dispatch.explain(port.view());
  }

  /**
   * Handles the start of a streamed response: cancels other attempts and disables retries.
   *
   * @return false if the attempt was already abandoned
   */
  public boolean onHead(Attempt attempt) {
    if (!isPending(attempt)) {
      return false;
    }
    attempt.streaming = true;
    executeSteps(dispatch.onHead(port.view(), attempt.number));
    return true;
  }

  /**
   * Handles a complete response, which ends the request.
   *
   * @param report the peer's report, or null
   * @return false if the attempt was already abandoned
   */
  public boolean onAnswer(Attempt attempt, @Nullable Report report) {
    boolean wasPending = remove(attempt);
    Load load = report == null ? null : recordReport(attempt, report);
    if (wasPending) {
      executeSteps(dispatch.onAnswer(port.view(), attempt.number, load));
      end();
    }
    return wasPending;
  }

  /** Handles a failed attempt. A report is present if the peer itself returned the failure. */
  public void onFailure(Attempt attempt, Failure failure, @Nullable Report report) {
    boolean wasPending = remove(attempt);
    Load load = report == null ? null : recordReport(attempt, report);
    NodeId peer = attempt.peer();
    long now = port.view().nowNanos();
    if (load != null && peer != null && failure.kind() == Failure.Kind.OVERLOADED) {
      peers.onRefusal(now, peer, request, Objects.requireNonNull(report).retryNanos(), load);
    }
    if (wasPending) {
      // If a peer reports an expired deadline while time is left, treat it as a rejection.
      boolean early =
          peer != null && failure.kind() == Failure.Kind.EXPIRED && !dispatch.isLate(now);
      fail(
          attempt,
          early
              ? new Failure(Failure.Kind.REFUSED, "gave up early: " + failure.message())
              : failure,
          load);
    }
  }

  /** The connection to the peer of an attempt could not be made, or broke. */
  public void onBroken(Attempt attempt, Failure failure) {
    // An abandoned attempt is no evidence of a peer failure.
    if (remove(attempt)) {
      port.onUnresponsive(Objects.requireNonNull(attempt.peer()), true);
      fail(attempt, failure, null);
    }
  }

  /** The owner of the paths has found that the connection of an attempt has stalled. */
  public void onStalled(Attempt attempt) {
    if (isPending(attempt)) {
      executeSteps(dispatch.onStalled(port.view(), attempt.number));
    }
  }

  /** Ends the request and cancels its pending attempts. Idempotent. */
  public void end() {
    ended = true;
    timer.run();
    for (Attempt attempt : List.copyOf(pending)) {
      remove(attempt);
      attempt.cancel();
    }
  }

  private void fail(Attempt attempt, Failure failure, @Nullable Load load) {
    port.onRejected(attempt, failure);
    executeSteps(dispatch.onFailure(port.view(), attempt.number, failure, load));
  }

  private void executeSteps(List<Step> steps) {
    for (Step step : steps) {
      if (ended) {
        return;
      }
      switch (step) {
        case Step.RunHere here -> begin(port.attempt(here));
        case Step.Forward forward -> begin(port.attempt(forward));
        case Step.GiveUp giveUp -> giveUp(giveUp);
        case Step.ProbeLoad probe -> port.probeLoad(probe);
        default -> {
          end();
          port.onFailed(((Step.Fail) step).error());
        }
      }
    }
    armTimer();
  }

  private void begin(Attempt attempt) {
    pending.add(attempt);
    attempt.sentNanos = port.view().nowNanos();
    NodeId peer = attempt.peer();
    if (peer != null) {
      peers.onSent(peer);
    }
    Step.Forward step = attempt.forward;
    if (step != null && dispatch.mayMove()) {
      PeerWatch first = newWatch(step.to(), attempt, step);
      attempt.watches =
          step.target() == null
              ? List.of(first)
              : List.of(first, newWatch(step.holder(), attempt, step));
    }
    attempt.begin();
  }

  private PeerWatch newWatch(NodeId node, Attempt attempt, Step.Forward step) {
    return new PeerWatch(node, attempt.sentNanos, step.timeoutNanos(), request.bytes());
  }

  private void check(Attempt attempt, PeerWatch watch) {
    ClusterView view = port.view();
    long now = view.nowNanos();
    if (ended || !isPending(attempt) || watch.nextNanos() > now || dispatch.isLate(now)) {
      return;
    }
    if (attempt.streaming && !port.canContinue()) {
      attempt.watches = List.of();
      return;
    }
    long silentNanos = Math.min(port.silentNanos(watch.node), peers.silentNanos(now, watch.node));
    switch (watch.onCheck(view, silentNanos, port.allowanceNanos(watch.node))) {
      case NONE -> {}
      case PROBE -> {
        if (Objects.equals(watch.node, attempt.peer())) {
          attempt.onQuiet();
        }
        port.probeLoad(new Step.ProbeLoad(List.of(watch.node), ""));
      }
      case SUSPECT -> {
        if (!attempt.suspected) {
          // Ejects the node before the router is asked, so that a stored copy may take over.
          attempt.suspected = true;
          port.onUnresponsive(watch.node, true);
        }
        executeSteps(dispatch.onSuspect(port.view(), attempt.number));
      }
    }
  }

  private void giveUp(Step.GiveUp step) {
    for (Attempt attempt : List.copyOf(pending)) {
      if (attempt.number == step.attempt()) {
        remove(attempt);
        recordAbandoned(attempt);
        NodeId peer = attempt.peer();
        if (step.silent() && peer != null) {
          port.onUnresponsive(peer, false);
        }
        attempt.cancel();
      }
    }
  }

  /**
   * Records how long a direct attempt went unanswered. An attempt that lasted until the deadline is
   * left out, since it may have been loading the model or streaming.
   */
  private void recordAbandoned(Attempt attempt) {
    Step.Forward step = attempt.forward;
    long now = port.view().nowNanos();
    if (step != null && step.target() == null && !dispatch.isLate(now)) {
      peers.onAbandoned(now, step.to(), now - attempt.sentNanos, request.bytes());
    }
  }

  /** Removes an attempt; false if it was not pending. */
  private boolean remove(Attempt attempt) {
    boolean wasPending = pending.remove(attempt);
    NodeId peer = attempt.peer();
    if (wasPending && peer != null) {
      peers.onEnded(peer);
    }
    return wasPending;
  }

  /** Records a report and returns the holder's load; null if the report is from a relay. */
  private @Nullable Load recordReport(Attempt attempt, Report report) {
    Step.Forward step = Objects.requireNonNull(attempt.forward);
    ClusterView view = port.view();
    long now = view.nowNanos();
    boolean holder = step.target() == null;
    peers.onReport(
        now,
        step.to(),
        holder ? request.model() : "",
        now - attempt.sentNanos - report.elapsedNanos(),
        request.bytes(),
        report.load());
    RouterPayload payload = report.payload();
    if (payload != null) {
      port.onPayload(step.to(), payload);
    }
    RelayedLoad other = report.other();
    if (other != null
        && other.ageNanos() <= MAX_INDIRECT_AGE_NANOS
        && !other.node().equals(view.self())
        && view.node(other.node()).isPresent()) {
      peers.onRelayedLoad(now - other.ageNanos(), other.node(), request.model(), other.load());
    }
    return holder ? report.load() : null;
  }

  /** Sets the timer if it is due earlier than before, so it may fire before anything is due. */
  private void armTimer() {
    long due = nextTimerNanos();
    if (!ended && due < timerNanos) {
      timer.run();
      timerNanos = due;
      timer = port.schedule(() -> onTimer(due), due);
    }
  }

  private long nextTimerNanos() {
    long next = dispatch.nextTimerNanos();
    for (Attempt attempt : pending) {
      for (PeerWatch watch : attempt.watches) {
        next = Math.min(next, watch.nextNanos());
      }
    }
    return next;
  }

  private void onTimer(long plannedNanos) {
    if (!ended && timerNanos == plannedNanos) {
      timerNanos = NEVER;
      for (Attempt attempt : List.copyOf(pending)) {
        attempt.watches.forEach(watch -> check(attempt, watch));
      }
      executeSteps(dispatch.onTimer(port.view()));
    }
  }
}
