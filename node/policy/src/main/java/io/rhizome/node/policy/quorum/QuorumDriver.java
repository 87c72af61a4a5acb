// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.Epochs;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyException.Code;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyStatus;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.VotingPolicyStore;
import io.rhizome.node.policy.enrollment.BootstrapMarker;
import io.rhizome.node.policy.enrollment.PolicyExcerpt;
import io.rhizome.node.policy.quorum.QuorumState.Action;
import io.rhizome.node.policy.quorum.QuorumState.State;
import io.rhizome.node.policy.quorum.QuorumState.StoredVote;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives {@link QuorumState}: passes events to it on the policy thread and executes its actions.
 * Disk work runs in steps on the blocking executor. Each step makes one durable change, so work can
 * resume after a crash or failure between any two.
 */
final class QuorumDriver {
  private static final Logger log = LoggerFactory.getLogger(QuorumDriver.class);
  private static final long PROMOTION_POLL_MILLIS = 100;
  private static final long REPLAY_POLL_MILLIS = 20;

  /** Bounds the wait of a replayed voter for its vote, which may need a leader, to 5 s. */
  private static final int VOTE_POLLS = 250;

  private static final long STOP_SECONDS = 10;

  private final NodeId self;
  private final QuorumDependencies ports;
  private final Epochs epochs;
  private final VoterPlanner planner;
  private final Executor blocking;
  private final ScheduledExecutorService thread;
  private final LongSupplier nanoTime;
  private final VoterDirectory directory;
  private final Recovery recovery;
  private final PolicyStores stores;
  private final BootstrapProbe probe;
  private final SingleVoterCheck survey;
  private final CompletableFuture<Void> replayed = new CompletableFuture<>();

  /** Steps share this lock while they run, so that {@link #stop} can wait for them. */
  private final ReadWriteLock stepping = new ReentrantReadWriteLock();

  private volatile boolean stopped;

  /*
   * Confined to the policy thread.
   */
  private final QuorumState state;
  private @Nullable CompletableFuture<Long> recovered;
  private String lastFailure = "";
  private UnaryOperator<PolicyImage> completion = UnaryOperator.identity();

  /** A durable change; blocks. */
  @FunctionalInterface
  private interface Step {
    void run() throws IOException;
  }

  QuorumDriver(
      QuorumConfig config,
      QuorumDependencies ports,
      PolicyStores stores,
      VoterPlanner planner,
      EpochExchange exchange,
      Executor blocking,
      ScheduledExecutorService thread,
      LongSupplier nanoTime) {
    this.self = config.self();
    this.ports = ports;
    this.epochs = ports.epochs();
    this.stores = stores;
    this.planner = planner;
    this.blocking = blocking;
    this.thread = thread;
    this.nanoTime = nanoTime;
    directory = VoterDirectory.in(config.directory());
    if (!directory.exists()) {
      replayed.complete(null);
    }
    recovery = new Recovery(self, config.directory(), directory, epochs, config.seal());
    state = new QuorumState(self, config.founder(), epochs.current().orElse(null));
    probe =
        new BootstrapProbe(
            config.bootstrap(),
            exchange,
            ports.membership(),
            thread,
            nanoTime,
            new BootstrapProbe.Outcome(
                () -> state.state() != State.FOLLOWER || !voters().isEmpty(),
                () -> on(QuorumState::onFounding),
                found -> stores.follower().onVoters(List.copyOf(found)),
                () -> inSteps(List.of(new BootstrapMarker(config.directory())::clear), () -> {})));
    survey = new SingleVoterCheck(self, ports, exchange, stores, thread);
    epochs.onNewer(epoch -> on(now -> now.onEpoch(epochs.current().orElse(epoch))));
  }

  private List<NodeId> voters() {
    return stores.follower().status().voters();
  }

  /** Reads the vote on disk, and follows or votes. */
  void start() {
    on(QuorumState::onStart);
    post(() -> awaitReplay(VOTE_POLLS));
  }

  /** Waits for the running steps and begins no more, so that a closed node writes no file. */
  void stop() {
    stopped = true;
    try {
      if (stepping.writeLock().tryLock(STOP_SECONDS, TimeUnit.SECONDS)) {
        stepping.writeLock().unlock();
      } else {
        log.warn("policy's work on disk did not end within {} s of the stop", STOP_SECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** As {@link QuorumMember#replayed}. */
  CompletionStage<Void> replayed() {
    return replayed.copy();
  }

  private void awaitReplay(int pollsLeft) {
    boolean replaying = isReplaying();
    boolean awaitsVote = state.state() == State.JOINING && pollsLeft > 0;
    if (replayed.isDone() || !(replaying || awaitsVote)) {
      // The follower may still be telling its watchers, or have yet to take its voter's role.
      var _ = stores.follower().flush().thenRun(() -> replayed.complete(null));
      return;
    }
    var _ =
        thread.schedule(
            () -> awaitReplay(replaying ? pollsLeft : pollsLeft - 1),
            REPLAY_POLL_MILLIS,
            TimeUnit.MILLISECONDS);
  }

  /**
   * Returns whether readers may lack a state that this node's voter showed before the start. That
   * ends without any other node, so the wait needs no limit.
   */
  private boolean isReplaying() {
    return switch (state.state()) {
      case LOADING, OPENING -> true;
      case JOINING, VOTER -> isReplaying(stores.voter());
      case FOLLOWER, RESIGNING, RECOVERING, FAILED -> false;
    };
  }

  private boolean isReplaying(@Nullable VotingPolicyStore voter) {
    if (voter == null || voter.hasStopped() || stores.follower().refusesOwnVoter()) {
      return false;
    }
    // A voter is shown to readers only once it is promoted.
    return !voter.hasReplayed()
        || (voter.status().voters().contains(self)
            && voter.snapshot().version() > stores.follower().snapshot().version());
  }

  /** Advances time. Call on the policy thread. */
  void tick() {
    execute(state.onTick(nanoTime.getAsLong(), voters()));
  }

  /** True if this node has a vote; on policy's thread. */
  boolean hasVote() {
    return state.state() == State.VOTER;
  }

  /** As {@link QuorumMember#recover}. */
  CompletionStage<Long> recover(
      EpochStatement order, boolean force, UnaryOperator<PolicyImage> complete) {
    CompletableFuture<Long> version = new CompletableFuture<>();
    thread.execute(() -> {
      try {
        recovery.check(order, stores.follower().status(), force);
        if (!state.canRecover()) {
          throw new PolicyException(
              Code.CONFLICT, "this node's vote is changing; try again in some seconds");
        }
        recovered = version;
        completion = complete;
        execute(state.onRecoveryOrder(order));
      } catch (PolicyException | RuntimeException e) {
        version.completeExceptionally(e);
      }
    });
    return version;
  }

  /**
   * Passes an event to the state machine on the policy thread and executes the resulting actions.
   */
  void on(Function<QuorumState, List<Action>> event) {
    post(() -> execute(event.apply(state)));
  }

  private void post(Runnable event) {
    try {
      thread.execute(() -> {
        try {
          event.run();
        } catch (RuntimeException e) {
          fail(e);
        }
      });
    } catch (RejectedExecutionException e) {
      log.debug("policy is closed");
    }
  }

  private void execute(List<Action> actions) {
    actions.forEach(this::execute);
  }

  private void execute(Action action) {
    if (action instanceof Action.Load) {
      load();
    } else if (action instanceof Action.Probe) {
      probe.start();
    } else if (action instanceof Action.Follow follow) {
      if (follow.exclusively()) {
        stores.follower().onNewVoters(follow.voters());
      } else {
        stores.follower().onVoters(follow.voters());
      }
    } else if (action instanceof Action.Open open) {
      open(open.beside());
    } else if (action instanceof Action.Serve) {
      serve(stores.voter());
    } else if (action instanceof Action.Resign resign) {
      resign(resign);
    } else if (action instanceof Action.Recover recover) {
      declare(recover.order());
    } else if (action instanceof Action.Resume) {
      resume();
    } else if (action instanceof Action.Survey) {
      survey.start(() -> on(QuorumState::onAlone));
    } else if (action instanceof Action.Rebuild) {
      rebuild();
    }
  }

  /** Runs the steps in order, then posts the event. If a step fails, posts the failure instead. */
  private void inSteps(List<Step> steps, Runnable event) {
    runNext(new ArrayDeque<>(steps), event);
  }

  /** Like {@link #inSteps}, for one step that the follower completes on its own thread. */
  private void after(Supplier<CompletionStage<Void>> work, Runnable event) {
    Step begin =
        () -> {
          var _ =
              work.get()
                  .whenComplete(
                      (done, failure) -> post(failure == null ? event : () -> fail(failure)));
        };
    inSteps(List.of(begin), () -> {});
  }

  private void runNext(Queue<Step> steps, Runnable event) {
    Step step = steps.poll();
    if (step == null) {
      post(event);
      return;
    }
    try {
      blocking.execute(() -> {
        stepping.readLock().lock();
        try {
          if (stopped) {
            return;
          }
          step.run();
        } catch (IOException | RuntimeException e) {
          post(() -> fail(e));
          return;
        } finally {
          stepping.readLock().unlock();
        }
        runNext(steps, event);
      });
    } catch (RejectedExecutionException e) {
      post(() -> fail(new IOException("the queue for disk work is full", e)));
    }
  }

  /** Logs a cause only once, until it changes or this node is a voter again. */
  private void fail(Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    String reason = cause.getMessage() == null ? cause.toString() : cause.getMessage();
    long pauseNanos = state.onFailure(nanoTime.getAsLong());
    if (!reason.equals(lastFailure)) {
      lastFailure = reason;
      log.error(
          "this node's policy voter failed: {}; retrying in {} s, then with backoff",
          reason,
          TimeUnit.NANOSECONDS.toSeconds(pauseNanos));
      log.debug("the failure of this node's vote", cause);
    }
    endRecovery(version -> version.completeExceptionally(Recovery.failed(reason, cause)));
  }

  private void endRecovery(Consumer<CompletableFuture<Long>> end) {
    CompletableFuture<Long> waiting = recovered;
    recovered = null;
    if (waiting != null) {
      end.accept(waiting);
    }
  }

  private void load() {
    Step read =
        () -> {
          StoredVote stored = recovery.load(stores.follower().snapshot().version() > 0);
          on(now -> now.onLoaded(stored, voters()));
        };
    if (stores.voter() == null) {
      inSteps(List.of(read), () -> {});
    } else {
      after(
          () -> stores.leaveVoter(voters()),
          () -> inSteps(List.of(stores::closeVoter, read), () -> {}));
    }
  }

  private void open(SortedSet<NodeId> beside) {
    inSteps(
        List.of(
            () -> {
              if (!directory.exists()) {
                directory.create(epochs.label());
              }
            },
            () -> openVoter(directory.label(), beside)),
        this::onOpened);
  }

  private void openVoter(String epoch, SortedSet<NodeId> beside) throws IOException {
    stores.add(
        ports
            .voters()
            .open(directory.path(), epoch, beside, this::mayJoin, planner::mayRemove, thread),
        epoch);
  }

  private void onOpened() {
    VotingPolicyStore opened = stores.voter();
    if (opened == null) {
      return; // The node is shutting down.
    }
    stores.follower().onVoters(List.copyOf(others(opened.status())));
    execute(state.onOpened(stores.voterEpoch()));
    var _ = opened.ready().whenComplete((ready, failure) -> post(() -> onReady(opened, failure)));
  }

  @SuppressWarnings("ReferenceEquality") // Only the same instance counts.
  private void onReady(VotingPolicyStore opened, @Nullable Throwable failure) {
    if (stores.voter() != opened || state.state() != State.JOINING) {
      return; // The voter has resigned, or the node is shutting down.
    }
    if (failure == null) {
      log.info("this node has a vote on policy");
      lastFailure = "";
      execute(state.onVote());
    } else if (opened.beganAfresh()) {
      log.warn("this node got no vote on policy: {}", failure.getMessage());
      execute(state.onRefused(voters()));
    } else {
      fail(failure);
    }
  }

  /**
   * Serves the voter's policy once the voter is promoted. If the leader changes before that,
   * another node may get the vote, and this one remains a follower until it is invited again.
   */
  @SuppressWarnings("ReferenceEquality") // Only the same instance counts.
  private void serve(@Nullable VotingPolicyStore serving) {
    if (serving == null || stores.voter() != serving || !hasVote()) {
      return;
    }
    if (!serving.status().voters().contains(self)) {
      var _ = thread.schedule(() -> serve(serving), PROMOTION_POLL_MILLIS, TimeUnit.MILLISECONDS);
    } else {
      var _ = stores.follower().follow(self, serving);
    }
  }

  private void resign(Action.Resign resign) {
    if (resign.keepLog()) {
      log.error(
          "another node recovered policy in a newer epoch, so this node is no longer a voter;"
              + " its log is kept in {}",
          directory.aside());
    } else {
      log.warn("this node is no longer a policy voter and becomes a follower");
    }
    Step dropLog = resign.keepLog() ? directory::setAside : directory::delete;
    after(
        () -> stores.leaveVoter(resign.voters()),
        () -> inSteps(List.of(stores::closeVoter, dropLog), () -> execute(state.onResigned())));
  }

  /** State that the steps of a recovery share. */
  private static final class RecoveryRun {
    final String label;
    PolicyImage image = PolicyImage.EMPTY;

    RecoveryRun(String label) {
      this.label = label;
    }
  }

  private void declare(EpochStatement order) {
    RecoveryRun run = new RecoveryRun(order.label());
    UnaryOperator<PolicyImage> complete = completion;
    completion = UnaryOperator.identity();
    inSteps(
        List.of(
            () -> {
              PolicyImage last = lastImage();
              run.image =
                  order.begin(
                      complete.apply(
                          ports
                              .addFarNodes()
                              .apply(new PolicyExcerpt(order.node()).withoutStrays(last))),
                      ProposalId.random(ports.runtime().entropy()),
                      ports.runtime().wallMillis());
              recovery.prepare(order, run.image);
            },
            () -> recovery.declare(order)),
        () -> {
          log.error(
              "operator {} made this node the only voter, at policy version {}; changes that"
                  + " only the previous voters had are lost",
              order.operator().shortName(),
              run.image.snapshot().version());
          beginAlone(run);
        });
  }

  /** Retires the voter and returns the newest policy on this node's disk. */
  private PolicyImage lastImage() {
    VotingPolicyStore voter = stores.voter();
    return voter == null
        ? stores.follower().image()
        : stores
            .follower()
            .newestValid(stores.follower().image(), voter.retire().toCompletableFuture().join());
  }

  private void resume() {
    log.warn("resuming an interrupted policy recovery");
    EpochStatement epoch = epochs.current().orElseThrow();
    RecoveryRun run = new RecoveryRun(epoch.label());
    inSteps(
        List.of(() -> run.image = recovery.unfinished(epoch).orElseThrow()), () -> beginAlone(run));
  }

  private void rebuild() {
    RecoveryRun run = new RecoveryRun(epochs.label());
    run.image = stores.follower().image();
    log.warn("this node is the only voter, and begins a new log with its copy of policy");
    beginAlone(run);
  }

  /** Becomes the only voter of an epoch that begins with that image. */
  private void beginAlone(RecoveryRun run) {
    List<Step> steps =
        List.of(
            stores::closeVoter,
            directory::setAside,
            directory::createUnfinished,
            () -> openVoter(run.label, new TreeSet<>()));
    after(
        () -> stores.follower().restart(List.of(self), shown -> run.image),
        () -> inSteps(steps, () -> beginWith(run)));
  }

  private void beginWith(RecoveryRun run) {
    VotingPolicyStore opened = stores.voter();
    if (opened == null) {
      return; // The node is shutting down.
    }
    var _ =
        opened
            .ready()
            .thenCompose(ready -> opened.begin(run.image))
            .whenComplete((begun, failure) -> {
              if (failure == null) {
                finish(run, opened);
              } else {
                post(() -> fail(failure));
              }
            });
  }

  private void finish(RecoveryRun run, VotingPolicyStore opened) {
    inSteps(
        List.of(() -> recovery.finish(run.label)),
        () -> after(() -> stores.follower().follow(self, opened), () -> onRecovered(run)));
  }

  private void onRecovered(RecoveryRun run) {
    long version = run.image.snapshot().version();
    log.warn("policy is recovered at version {}", version);
    lastFailure = "";
    execute(state.onRecovered(run.label));
    endRecovery(waiting -> waiting.complete(version));
  }

  private SortedSet<NodeId> others(PolicyStatus status) {
    SortedSet<NodeId> others = new TreeSet<>(status.voters());
    others.remove(self);
    return others;
  }

  private boolean mayJoin(NodeId node) {
    return planner.mayJoin(node, voters());
  }
}
