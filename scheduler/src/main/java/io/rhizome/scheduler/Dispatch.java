// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.DispatchError.Attempt;
import io.rhizome.scheduler.DispatchError.Kind;
import io.rhizome.scheduler.RouteDecision.Action;
import io.rhizome.scheduler.RouteDecision.Considered;
import io.rhizome.scheduler.RouteDecision.Refusal;
import io.rhizome.scheduler.resilience.Latencies;
import io.rhizome.scheduler.resilience.Resilience;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The state machine for one request on one node: attempts, retries and hedges within a deadline.
 *
 * <p>Uses no clock, IO or threads, and is not thread-safe. The driver executes the returned steps
 * in order, reports the result of each attempt, and calls {@link #onTimer} at {@link
 * #nextTimerNanos}. Every request terminates: attempts are limited and share one deadline. A node
 * that failed is not retried, unless it only timed out and no other is left. It then gets a much
 * longer time-out.
 *
 * <pre>
 * state    event                                       next     steps
 * NEW      start: router picks a node                  PENDING  RunHere or Forward
 * NEW      start: and offers a backup that may win     PENDING  RunHere or Forward for both
 * NEW      start: deadline passed or router refuses    ENDED    Fail
 * PENDING  response                                    ENDED    GiveUp of the other attempt
 * PENDING  streamed response begins                    STREAMS  GiveUp of the other attempt
 * PENDING  FINAL, EXPIRED, CANCELLED                   ENDED    GiveUp of the other attempt, Fail
 * PENDING  deadline                                    ENDED    GiveUp of all, Fail
 * PENDING  OVERLOADED, REFUSED, BROKEN, SILENT:
 *            another attempt is pending                PENDING  -
 *            may have run, not idempotent              ENDED    Fail
 *            may have run, no retry budget             ENDED    Fail
 *            no attempts left, or router refuses       ENDED    Fail
 *            two holders overloaded, no search budget  ENDED    Fail
 *            load queue full, next holder is cold      ENDED    Fail
 *            router picks a node                       PENDING  RunHere or Forward
 * PENDING  attempt times out:
 *            holder has since reported a long queue    PENDING  - (time-out is extended)
 *            another attempt is pending                PENDING  GiveUp
 *            no budget, attempt or other holder left   PENDING  - (time-out restarts)
 *            only a doubted, timed-out holder is left  PENDING  - (time-out restarts)
 *            otherwise                                 PENDING  GiveUp, RunHere or Forward
 * PENDING  holder or relay is suspect:
 *            another attempt is pending                PENDING  GiveUp
 *            no budget, attempt or healthy holder left PENDING  -
 *            otherwise                                 PENDING  GiveUp, RunHere or Forward
 * PENDING  hedge delay elapses:
 *            one attempt, budget and another holder    PENDING  RunHere or Forward in parallel
 * PENDING  the path of an attempt stalls:
 *            one attempt, budget and another holder    PENDING  RunHere or Forward in parallel
 * STREAMS  response completes                          ENDED    -
 * STREAMS  any failure                                 ENDED    Fail
 * STREAMS  holder or relay is suspect, and a healthy
 *          holder is left                              ENDED    GiveUp, Fail
 * STREAMS  deadline                                    ENDED    GiveUp, Fail
 * </pre>
 *
 * <p>The attempt time-out and the hedge delay derive from the holder's {@link Cost} and the model's
 * recent latencies ({@link Resilience}) plus the holder's reported queue time. Both apply only with
 * enough samples, only to idempotent requests, and only on the entry node, which knows the full
 * deadline. Retrying an attempt that provably reached no executor costs no budget. A node is used
 * neither as holder nor as relay if an attempt is pending there or may have been lost there.
 *
 * <p>A request that ends as overloaded adds nothing to the budgets. Extra attempts thus stay in
 * proportion to the requests that the mesh can serve, however many arrive.
 *
 * <p>One in twenty requests is hedged although nothing has failed, so a hedge never takes a dearer
 * link than the first attempt.
 *
 * <p>A backup is a hedge without a delay, and has the same conditions. It starts only if it is
 * expected to take less than the hedge delay, so that it would have won for at least one in twenty
 * recent requests. If run times do not vary, that is never so. A batch request gets no backup.
 *
 * <p>An attempt whose path has stalled goes on, because the node may find it another path. It does
 * not count as "another attempt" at a time-out or a suspicion, so the first path that works wins.
 *
 * <p>Suspicion needs no samples. The driver finds it with a {@link PeerWatch}, for cold attempts
 * too.
 *
 * <p>A cold attempt, which must load the model first, has no time-out or hedge because the load
 * time is unknown. Its latency is not recorded. If too many requests already wait for a load, no
 * further node is asked to load.
 *
 * <p>The error is OVERLOADED if any holder rejected the request or was skipped as overloaded,
 * because a later retry may then succeed.
 *
 * <p>A caller with another model to ask sets {@link DispatchConfig#maxWaitNanos}. The request then
 * skips holders whose queue is longer, and fails instead of waiting for a suspected holder. So the
 * other model is asked as soon as another holder would be.
 *
 * <p>A router that violates its contract causes an {@link IllegalStateException} before anything is
 * sent. The driver must then end the request.
 */
public final class Dispatch {
  private static final long NEVER = Long.MAX_VALUE;

  /** Factor by which the time-out grows when timed-out nodes are retried. */
  private static final int TIMEOUT_BACKOFF = 8;

  /** Keeps the time of a decision independent of the number of holders. */
  private static final int MAX_COMPARED_HOLDERS = 16;

  private static final String LOADS = " was loading the model";

  private final Request request;
  private final Router router;
  private final long deadlineNanos;
  private final int maxAttempts;
  private final long maxWaitNanos;
  private final Resilience resilience;
  private final RandomGenerator random;
  private final SortedSet<NodeId> tried;
  private final SortedSet<NodeId> timedOut = new TreeSet<>();
  private final List<Attempt> attempts = new ArrayList<>();
  private final List<PendingAttempt> pending = new ArrayList<>(2);
  private @Nullable Decided decided;

  /** The router's inquiry, until the first decision has used its answers. */
  private @Nullable PendingInquiry inquiry;

  private int attemptCount;

  /** Greater than 1 after a timed-out node is retried. */
  private long timeoutMultiplier = 1;

  private long retryNanos;
  private long hedgeNanos = NEVER;
  private boolean loadQueueFull;
  private boolean skippedBusyHolder;
  private long startNanos;
  private State state = State.NEW;

  /** The states in the transition table above. */
  private enum State {
    NEW,
    PENDING,
    STREAMS,
    ENDED
  }

  /** A routing decision and the request, with its exclusions, that the router was given. */
  private record Decided(Request asked, RouteDecision decision) {}

  /**
   * Creates the state machine for a new request.
   *
   * @param deadlineNanos the caller's deadline, on the scale of {@link ClusterView#nowNanos}
   * @param config limits on attempts
   * @param resilience budgets and latency statistics shared by all requests of this node
   * @param random the router's only source of randomness
   */
  public Dispatch(
      Request request,
      Router router,
      long deadlineNanos,
      DispatchConfig config,
      Resilience resilience,
      RandomGenerator random) {
    this.request = request;
    this.tried = new TreeSet<>(request.path().tried());
    this.router = router;
    this.deadlineNanos = deadlineNanos;
    this.maxAttempts = config.attemptsFor(request);
    this.maxWaitNanos = config.maxWaitNanos();
    this.resilience = resilience;
    this.random = random;
  }

  /**
   * Lets the router name the nodes to ask first; null if there are none. Call it before {@link
   * #start}, and start once the inquiry has ended.
   */
  @Nullable PendingInquiry inquire(ClusterView view) {
    Inquiry asked = request.isEntering() ? router.inquire(request, view, random) : Inquiry.NONE;
    inquiry =
        asked.nodes().isEmpty() ? null : new PendingInquiry(asked, request, view, deadlineNanos);
    return inquiry;
  }

  String routerName() {
    return router.name();
  }

  /** Returns the first steps. Throws {@link IllegalStateException} if called twice. */
  public List<Step> start(ClusterView view) {
    if (state != State.NEW) {
      throw new IllegalStateException("already started");
    }
    state = State.PENDING;
    startNanos = view.nowNanos();
    List<Step> steps = new ArrayList<>();
    attemptOrFail(view, null, steps);
    startBackup(view, steps);
    return steps;
  }

  private void startBackup(ClusterView view, List<Step> steps) {
    Action backup = decided == null ? null : decided.decision().backup();
    if (backup == null
        || hedgeNanos == NEVER
        || attemptCount >= maxAttempts
        || request.priority() == Priority.BATCH) {
      return;
    }
    RouterContract.require(router, backup, withExclusions(), view);
    long now = view.nowNanos();
    NodeId holder = holderOf(view, backup);
    long expectedNanos =
        view.node(holder).map(node -> node.estimate(request.bytes()).totalNanos()).orElse(NEVER);
    RouteDecision decision = new RouteDecision(backup, List.of(), List.of());
    if (leadsToWarmHolder(view, decision)
        && leadsToHealthyNode(view, decision)
        && expectedNanos
            < resilience.latencies().hedgeNanos(now, latencyKey(), pending.get(0).runNanos)
        && resilience.backups().tryTake(now)) {
      startAttempt(view, decision, steps);
      pending.get(1).backup = true;
    }
  }

  /** The time at which {@link #onTimer} is due; {@link Long#MAX_VALUE} after the request ended. */
  public long nextTimerNanos() {
    if (state == State.ENDED) {
      return NEVER;
    }
    long next = Math.min(deadlineNanos, hedgeNanos);
    for (PendingAttempt attempt : pending) {
      next = Math.min(next, attempt.timeoutNanos);
    }
    return next;
  }

  /** True if the deadline has passed. */
  boolean isLate(long nowNanos) {
    return deadlineNanos - nowNanos <= 0;
  }

  /** Handles the deadline, attempt time-outs and the hedge delay, if due. */
  public List<Step> onTimer(ClusterView view) {
    List<Step> steps = new ArrayList<>();
    if (state == State.ENDED) {
      return steps;
    }
    long now = view.nowNanos();
    if (isLate(now)) {
      deadlineExceeded(view, steps);
      return steps;
    }
    for (PendingAttempt attempt : List.copyOf(pending)) {
      if (attempt.timeoutNanos <= now) {
        onAttemptTimeout(view, attempt, steps);
      }
    }
    if (hedgeNanos <= now) {
      hedgeNanos = NEVER;
      hedge(view, steps);
    }
    return steps;
  }

  /**
   * Explains the latest routing decision; null if there was none yet.
   *
   * @param view the view at the time of the decision, or shortly after
   */
  public @Nullable Explanation explain(ClusterView view) {
    Decided last = decided;
    return last == null ? null : Explanation.of(last.asked(), view, router.name(), last.decision());
  }

  private void onAttemptTimeout(ClusterView view, PendingAttempt attempt, List<Step> steps) {
    long now = view.nowNanos();
    long expected = after(attempt.sentNanos, attempt.expectedNanos(view));
    if (expected > now) {
      attempt.timeoutNanos = expected;
      return;
    }
    attempt.timeoutNanos = after(now, attempt.allowedNanos);
    if (hasUnstalledBeside(attempt)) {
      abandonTimedOut(view, attempt, steps);
    } else if (attemptCount < maxAttempts) {
      RouteDecision decision = decideWithFallback(view).decision();
      if (!(decision.action() instanceof Action.Refuse)
          && !returnsToWorseHolder(view, decision, attempt)
          && resilience.retries().tryTake(now)) {
        abandonTimedOut(view, attempt, steps);
        startAttempt(view, decision, steps);
      }
    }
  }

  private void abandonTimedOut(ClusterView view, PendingAttempt attempt, List<Step> steps) {
    long now = view.nowNanos();
    String why = "no answer in " + (now - attempt.sentNanos) / 1_000_000 + " ms";
    steps.add(new Step.GiveUp(attempt.number, attempt.holderIfReported(view) == null));
    recordFailure(now, attempt, new Failure(Failure.Kind.SILENT, why), null);
    timedOut.add(attempt.holder);
  }

  /** True if an attempt may be given up for another node although it may have run. */
  boolean mayMove() {
    return request.isEntering() && request.repeatable();
  }

  /**
   * Handles an attempt whose holder or relay does not answer. The attempt goes on if no better
   * place is known, and the driver calls again while the silence lasts.
   */
  public List<Step> onSuspect(ClusterView view, int attempt) {
    List<Step> steps = new ArrayList<>();
    PendingAttempt silent = pending(attempt);
    if (silent == null || !mayMove()) {
      return steps;
    }
    if (hasUnstalledBeside(silent)) {
      abandonTimedOut(view, silent, steps);
    } else if (state == State.STREAMS) {
      if (leadsToHealthyNode(view, decide(view).decision())) {
        steps.add(new Step.GiveUp(attempt, true));
        recordFailure(
            view.nowNanos(),
            silent,
            new Failure(Failure.Kind.SILENT, "it stopped answering"),
            null);
        fail(view, Kind.MAY_HAVE_RUN, "the answer broke off", List.of(), steps);
      }
    } else if (maxWaitNanos != NEVER) {
      abandonTimedOut(view, silent, steps);
      attemptOrFail(view, attempts.get(attempts.size() - 1).failure(), steps);
    } else if (attemptCount < maxAttempts) {
      RouteDecision decision = decideWithFallback(view).decision();
      if (leadsToHealthyNode(view, decision) && resilience.retries().tryTake(view.nowNanos())) {
        abandonTimedOut(view, silent, steps);
        startAttempt(view, decision, steps);
      }
    }
    return steps;
  }

  /** Handles an attempt whose path has stalled. Like a hedge, this needs latency samples. */
  List<Step> onStalled(ClusterView view, int attempt) {
    List<Step> steps = new ArrayList<>();
    PendingAttempt waiting = pending(attempt);
    long now = view.nowNanos();
    if (waiting == null || state != State.PENDING || waiting.allowedNanos == NEVER || isLate(now)) {
      return steps;
    }
    waiting.stalled = true;
    if (pending.size() == 1 && attemptCount < maxAttempts) {
      RouteDecision decision = decideWithFallback(view).decision();
      if (leadsToWarmHolder(view, decision)
          && !returnsToWorseHolder(view, decision, waiting)
          && resilience.retries().tryTake(now)) {
        startAttempt(view, decision, steps);
      }
    }
    return steps;
  }

  /**
   * True if the request would return to a holder that has timed out and is in doubt, from one that
   * is not in doubt. A pause of the sound holder would then spend the last attempt on a frozen one.
   */
  private boolean returnsToWorseHolder(
      ClusterView view, RouteDecision decision, PendingAttempt current) {
    return timeoutMultiplier > 1
        && !leadsToHealthyNode(view, decision)
        && view.node(current.holder).filter(node -> !node.isDoubted()).isPresent();
  }

  private boolean hasUnstalledBeside(PendingAttempt attempt) {
    return pending.stream().anyMatch(other -> other.number != attempt.number && !other.stalled);
  }

  private boolean leadsToWarmHolder(ClusterView view, RouteDecision decision) {
    return !(decision.action() instanceof Action.Refuse) && !isCold(view, decision.action());
  }

  private static boolean leadsToHealthyNode(ClusterView view, RouteDecision decision) {
    return decision.action() instanceof Action.Forward forward
        ? view.node(forward.holder()).filter(node -> !node.isDoubted()).isPresent()
        : decision.action() instanceof Action.RunHere;
  }

  private void hedge(ClusterView view, List<Step> steps) {
    if (pending.size() != 1 || attemptCount >= maxAttempts) {
      return;
    }
    RouteDecision decision = decide(view).decision();
    if (leadsToWarmHolder(view, decision)
        && !returnsToWorseHolder(view, decision, pending.get(0))
        && pricePerGb(view, holderOf(view, decision.action()))
            <= pricePerGb(view, pending.get(0).holder)
        && resilience.hedges().tryTake(view.nowNanos())) {
      startAttempt(view, decision, steps);
    }
  }

  private static double pricePerGb(ClusterView view, NodeId holder) {
    return view.node(holder)
        .map(node -> node.place().pricePerGb())
        .orElse(Double.POSITIVE_INFINITY);
  }

  /**
   * Handles the start of a streamed response, after which the request cannot be retried. Ignores
   * abandoned attempts.
   */
  public List<Step> onHead(ClusterView view, int attempt) {
    List<Step> steps = new ArrayList<>();
    PendingAttempt answering = pending(attempt);
    if (answering != null && state == State.PENDING) {
      state = State.STREAMS;
      router.onFirstToken(view.nowNanos(), request, answering.holder);
      pending.remove(answering);
      giveUpAll(view.nowNanos(), Failure.Kind.CANCELLED, steps);
      pending.add(answering);
      answering.timeoutNanos = NEVER;
      hedgeNanos = NEVER;
    }
    return steps;
  }

  /**
   * Handles a complete response. Ignores abandoned attempts.
   *
   * @param load the load that the holder reported, or null
   */
  public List<Step> onAnswer(ClusterView view, int attempt, @Nullable Load load) {
    List<Step> steps = new ArrayList<>();
    PendingAttempt answered = pending(attempt);
    if (answered == null) {
      return steps;
    }
    long now = view.nowNanos();
    pending.remove(answered);
    reportOutcome(now, answered, null, load);
    // A backup whose first attempt has failed did no more than a retry would have done.
    if (answered.backup && !pending.isEmpty()) {
      resilience.onBackupWon();
    }
    if (request.isEntering()
        && !isPinned()
        && !answered.cold
        && !answered.stalled
        && state == State.PENDING) {
      resilience.latencies().add(now, latencyKey(), now - answered.sentNanos - answered.runNanos);
    }
    earnBudget();
    end(now, Failure.Kind.CANCELLED, steps);
    return steps;
  }

  /**
   * Handles a failed attempt. Ignores abandoned attempts.
   *
   * @param load the load that the holder reported, or null
   */
  public List<Step> onFailure(ClusterView view, int attempt, Failure failure, @Nullable Load load) {
    List<Step> steps = new ArrayList<>();
    PendingAttempt failed = pending(attempt);
    if (failed == null) {
      return steps;
    }
    long now = view.nowNanos();
    recordFailure(now, failed, failure, load);
    switch (failure.kind()) {
      case FINAL ->
          fail(view, Kind.FINAL, "the request would fail on any holder", List.of(), steps);
      case EXPIRED -> deadlineExceeded(view, steps);
      case CANCELLED -> fail(view, Kind.CANCELLED, "cancelled by the caller", List.of(), steps);
      case OVERLOADED, REFUSED, BROKEN, SILENT -> {
        if (state == State.STREAMS) {
          fail(view, Kind.MAY_HAVE_RUN, "the answer broke off", List.of(), steps);
        } else if (pending.isEmpty()) {
          attemptOrFail(view, failure, steps);
        }
      }
    }
    return steps;
  }

  private void recordFailure(
      long now, PendingAttempt attempt, Failure failure, @Nullable Load load) {
    pending.remove(attempt);
    attempts.add(new Attempt(attempt.holder, failure));
    tried.add(attempt.holder);
    loadQueueFull |= attempt.cold && failure.kind() == Failure.Kind.OVERLOADED;
    if (attempt.relay != null && failure.kind().mayHaveRun()) {
      tried.add(attempt.relay);
    }
    reportOutcome(now, attempt, failure.kind(), load);
  }

  /** The router gets exactly one outcome per attempt, including abandoned attempts. */
  private void reportOutcome(
      long now, PendingAttempt attempt, Failure.@Nullable Kind failure, @Nullable Load load) {
    long elapsed = now - attempt.sentNanos;
    router.onOutcome(
        now, request, new Outcome(attempt.holder, failure, elapsed, load, attempt.cold));
  }

  /** Starts the first attempt or the retry after {@code failure}, or fails the request. */
  private void attemptOrFail(ClusterView view, @Nullable Failure failure, List<Step> steps) {
    long now = view.nowNanos();
    boolean mayHaveRun = failure != null && failure.kind().mayHaveRun();
    if (isLate(now)) {
      deadlineExceeded(view, steps);
    } else if (mayHaveRun && !request.repeatable()) {
      String why = "the request may have run and is not repeatable";
      fail(view, Kind.MAY_HAVE_RUN, why, List.of(), steps);
    } else if (attemptCount >= maxAttempts) {
      failExhausted(view, "gave up after " + attemptCount + " attempts", List.of(), steps);
    } else {
      Decided answer =
          maxWaitNanos == NEVER ? decideWithFallback(view) : decideWithoutBusyHolders(view, steps);
      RouteDecision decision = answer.decision();
      boolean isUsable = maxWaitNanos == NEVER || leadsToHealthyNode(view, decision);
      if (skippedBusyHolder && !isUsable) {
        fail(view, Kind.OVERLOADED, "no holder can begin in time", List.of(), steps);
      } else if (decision.action() instanceof Action.Refuse refuse) {
        failRefused(view, answer, refuse.reason(), steps);
      } else if (!isUsable) {
        failExhausted(view, "its holders do not answer", List.of(), steps);
      } else if (loadQueueFull && isCold(view, decision.action())) {
        failExhausted(view, "too many requests wait for it to be loaded", List.of(), steps);
      } else if ((mayHaveRun || timeoutMultiplier > 1) && !resilience.retries().tryTake(now)) {
        failExhausted(view, "too many requests are being retried", List.of(), steps);
      } else if (isSearching(failure) && !resilience.searches().tryTake(now)) {
        failExhausted(view, "too many requests look for a free holder", List.of(), steps);
      } else {
        startAttempt(view, decision, steps);
      }
    }
  }

  /** Like {@link #decide}, but excludes the holders that cannot begin within the longest wait. */
  private Decided decideWithoutBusyHolders(ClusterView view, List<Step> steps) {
    long leftNanos = Math.max(0, maxWaitNanos - (view.nowNanos() - startNanos));
    while (true) {
      Decided answer = decide(view);
      Action action = answer.decision().action();
      NodeView holder =
          action instanceof Action.Refuse ? null : view.node(holderOf(view, action)).orElse(null);
      // The queue may have drained since it was reported, so an old report excludes nothing.
      if (holder == null || holder.load().queueNanos() - holder.loadAgeNanos() <= leftNanos) {
        return answer;
      }
      skippedBusyHolder = true;
      tried.add(holder.id());
      if (action instanceof Action.Forward) {
        steps.add(new Step.ProbeLoad(List.of(holder.id()), router.name()));
      }
    }
  }

  /** True if this failure is a rejection as overloaded, and not the first. */
  private boolean isSearching(@Nullable Failure failure) {
    return failure != null && failure.kind() == Failure.Kind.OVERLOADED && overloads() > 1;
  }

  private long overloads() {
    return attempts.stream().filter(a -> a.failure().kind() == Failure.Kind.OVERLOADED).count();
  }

  /**
   * Like {@link #decide}, but falls back to timed-out nodes if no other is left. They get a much
   * longer time-out, since they may just be slow.
   */
  private Decided decideWithFallback(ClusterView view) {
    Decided answer = decide(view);
    if (timedOut.isEmpty() || !hasNoHolderLeft(answer.decision())) {
      return answer;
    }
    tried.removeAll(timedOut);
    timedOut.clear();
    timeoutMultiplier *= TIMEOUT_BACKOFF;
    return decide(view);
  }

  private static boolean hasNoHolderLeft(RouteDecision decision) {
    return decision.action() instanceof Action.Refuse refuse
        && (refuse.reason() == Refusal.NO_HOLDER || refuse.reason() == Refusal.HOLDERS_EXHAUSTED);
  }

  /**
   * Asks the router for the next attempt. Excludes nodes that failed this request, and holders and
   * relays with a pending attempt.
   */
  private Decided decide(ClusterView view) {
    Request asked = withExclusions();
    RouteDecision decision =
        inquiry == null
            ? router.route(asked, view, random)
            : router.decide(asked, view, inquiry.answers(view), random);
    inquiry = null;
    RouterContract.require(router, decision.action(), asked, view);
    Decided last = new Decided(asked, decision);
    decided = last;
    return last;
  }

  private Request withExclusions() {
    return tried.isEmpty() && pending.isEmpty()
        ? request
        : request.withPath(request.path().withTried(excluded()));
  }

  private SortedSet<NodeId> excluded() {
    SortedSet<NodeId> excluded = new TreeSet<>(tried);
    for (PendingAttempt attempt : pending) {
      excluded.add(attempt.holder);
      if (attempt.relay != null) {
        excluded.add(attempt.relay);
      }
    }
    return excluded;
  }

  private void startAttempt(ClusterView view, RouteDecision decision, List<Step> steps) {
    long now = view.nowNanos();
    long left = deadlineNanos - now;
    attemptCount++;
    Action action = decision.action();
    PendingAttempt attempt = newAttempt(view, action);
    pending.add(attempt);
    router.onSent(now, request, decision);
    if (action instanceof Action.Forward forward) {
      steps.add(
          new Step.Forward(attemptCount, forward.to(), forward.target(), forward.version(), left));
    } else {
      long version = ((Action.RunHere) action).version();
      steps.add(new Step.RunHere(attemptCount, version, left, attempt.cold));
    }
    if (!decision.ask().isEmpty()) {
      steps.add(new Step.ProbeLoad(decision.ask(), router.name()));
    }
  }

  /** Creates an attempt with its time-out, and schedules a hedge if no other attempt is pending. */
  private PendingAttempt newAttempt(ClusterView view, Action action) {
    long now = view.nowNanos();
    boolean cold = isCold(view, action);
    boolean timed = request.isEntering() && request.repeatable() && !cold && !isPinned();
    Latencies latencies = resilience.latencies();
    long run = timed ? expectedRunNanos(view, holderOf(view, action)) : 0;
    long allowed = timed ? latencies.timeoutNanos(now, latencyKey(), run) : -1;
    // A hedge that has nowhere to go would still cost each request a timer of a few milliseconds.
    boolean hedged =
        timed
            && pending.isEmpty()
            && view.holders(request.model()).hasSeveralWarm(request.version());
    long hedge = hedged ? latencies.hedgeNanos(now, latencyKey(), run) : -1;
    long timeout =
        allowed < 0 ? NEVER : Math.min(allowed, NEVER / timeoutMultiplier) * timeoutMultiplier;
    PendingAttempt attempt =
        new PendingAttempt(attemptCount, action, view.self(), cold, now, timeout);
    long queue = view.node(attempt.holder).map(there -> there.load().queueNanos()).orElse(0L);
    attempt.runNanos = run;
    attempt.timeoutNanos = after(after(now, attempt.allowedNanos), queue);
    hedgeNanos = hedge < 0 ? NEVER : after(after(now, hedge), queue);
    return attempt;
  }

  /** True for a request with one allowed holder, such as a part. A time-out could not move it. */
  private boolean isPinned() {
    return request.path().only().size() == 1;
  }

  private Latencies.Key latencyKey() {
    return new Latencies.Key(request.model(), Cost.sizeClass(request.work()));
  }

  private static NodeId holderOf(ClusterView view, Action action) {
    return action instanceof Action.Forward forward ? forward.holder() : view.self();
  }

  /**
   * Returns the run time by the holder's cost, or else by that of another holder; 0 if none is
   * known.
   */
  private long expectedRunNanos(ClusterView view, NodeId holder) {
    if (request.work() == 0) {
      return 0;
    }
    Cost cost = view.cost(holder, request.model());
    if (cost != null) {
      return cost.nanos(request.work());
    }
    return view.holders(request.model()).wanted(request.version()).values().stream()
        .flatMap(List::stream)
        .limit(MAX_COMPARED_HOLDERS)
        .map(other -> view.cost(other, request.model()))
        .filter(Objects::nonNull)
        .mapToLong(known -> known.nanos(request.work()))
        .max()
        .orElse(0);
  }

  /** True if the chosen holder must load the model first. */
  private boolean isCold(ClusterView view, Action action) {
    Holders holders = view.holders(request.model());
    return action instanceof Action.Forward forward
        ? holders.isCold(forward.version(), forward.holder())
        : action instanceof Action.RunHere here && holders.isCold(here.version(), view.self());
  }

  private static long after(long nanos, long delayNanos) {
    return delayNanos > NEVER - Math.max(0, nanos) ? NEVER : nanos + delayNanos;
  }

  private @Nullable PendingAttempt pending(int attempt) {
    for (PendingAttempt one : pending) {
      if (one.number == attempt) {
        return one;
      }
    }
    return null;
  }

  private void failRefused(ClusterView view, Decided answer, Refusal reason, List<Step> steps) {
    List<Considered> considered = answer.decision().considered();
    switch (reason) {
      case NO_HOLDER -> {
        if (attempts.isEmpty()) {
          fail(view, Kind.NO_HOLDER, "no usable node holds it", considered, steps);
        } else {
          failExhausted(view, "no other usable node holds it", considered, steps);
        }
      }
      case HOLDERS_EXHAUSTED -> failExhausted(view, "no holder is left to try", considered, steps);
      case OVERLOADED -> {
        retryNanos = Candidates.of(answer.asked(), view).retryNanos();
        fail(view, Kind.OVERLOADED, "every holder is full", considered, steps);
      }
      case FORBIDDEN ->
          failUnlessFull(view, Kind.FORBIDDEN, "policy forbids every holder", considered, steps);
      case HOP_LIMIT -> failExhausted(view, "the hop limit is reached", considered, steps);
    }
  }

  private void failExhausted(
      ClusterView view, String why, List<Considered> considered, List<Step> steps) {
    failUnlessFull(view, Kind.UNAVAILABLE, why, considered, steps);
  }

  /** Fails with {@code kind}, or with OVERLOADED if any holder was overloaded. */
  private void failUnlessFull(
      ClusterView view, Kind kind, String why, List<Considered> considered, List<Step> steps) {
    fail(view, overloads() > 0 ? Kind.OVERLOADED : kind, why, considered, steps);
  }

  private void deadlineExceeded(ClusterView view, List<Step> steps) {
    StringBuilder why = new StringBuilder("the deadline passed");
    pending.stream()
        .filter(attempt -> attempt.cold)
        .forEach(attempt -> why.append("; ").append(view.name(attempt.holder)).append(LOADS));
    end(view.nowNanos(), Failure.Kind.EXPIRED, steps);
    fail(view, Kind.DEADLINE_EXCEEDED, why.toString(), List.of(), steps);
  }

  private void fail(
      ClusterView view, Kind kind, String why, List<Considered> considered, List<Step> steps) {
    if (kind != Kind.OVERLOADED) {
      earnBudget();
    }
    end(view.nowNanos(), Failure.Kind.CANCELLED, steps);
    String message = ErrorMessage.of(request, why, attempts, considered, view::name);
    steps.add(new Step.Fail(new DispatchError(kind, message, attempts, retryNanos)));
  }

  private void earnBudget() {
    if (request.isEntering()) {
      resilience.onRequest();
    }
  }

  /** Ends the request and abandons all pending attempts with the given outcome. */
  private void end(long now, Failure.Kind outcome, List<Step> steps) {
    state = State.ENDED;
    giveUpAll(now, outcome, steps);
  }

  private void giveUpAll(long now, Failure.Kind outcome, List<Step> steps) {
    for (PendingAttempt attempt : pending) {
      steps.add(new Step.GiveUp(attempt.number, false));
      reportOutcome(now, attempt, outcome, null);
    }
    pending.clear();
  }
}
