// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.keys.NodeRights.Vote;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.ImageFile;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySource.Voting;
import io.rhizome.node.policy.PolicyStatus;
import io.rhizome.node.policy.PolicyStatus.Role;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.VotingPolicyStore;
import io.rhizome.node.policy.enrollment.FleetExcerpts;
import io.rhizome.node.policy.follower.FollowerPolicyStore;
import io.rhizome.node.policy.time.ElapsedTime;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages this node's role in the policy quorum. A node starts as a follower. It becomes a voter if
 * it founds the mesh, if a known voter invites it, or if it was a voter before the restart; see
 * {@link QuorumDriver}. The leader invites other nodes until there are enough voters. Thread-safe.
 */
public final class QuorumMember implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(QuorumMember.class);
  private static final long LOST_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long TICK_MILLIS = 1_000;
  private static final long SAVE_SECONDS = 5;

  /** A voter that can get a new log by itself has one after so many ticks. */
  private static final int LOST_LOG_TICKS = 15;

  private final NodeId self;
  private final QuorumDependencies ports;
  private final ScheduledExecutorService thread;

  /** The follower's thread. It blocks on disk, which the timers of Raft must not wait for. */
  private final ScheduledExecutorService copyThread;

  private final PolicyStores stores;
  private final VoterPlanner planner;
  private final VoterReconciler reconciler;
  private final QuorumDriver driver;
  private final AtomicLong ticksWithoutLog = new AtomicLong();

  /**
   * Reads the copy of policy that is on disk.
   *
   * @param blocking where work on disk is done; may reject tasks
   */
  public QuorumMember(QuorumConfig config, QuorumDependencies ports, Executor blocking)
      throws IOException {
    this(
        config,
        ports,
        blocking,
        ports.runtime().serialScheduler("policy"),
        ports.runtime().serialScheduler("policy-copy"),
        ports.runtime()::nanos,
        new ElapsedTime(ports.runtime()::nanos, ports.runtime()::wallMillis));
  }

  QuorumMember(
      QuorumConfig config,
      QuorumDependencies ports,
      Executor blocking,
      ScheduledExecutorService thread,
      ScheduledExecutorService copyThread,
      LongSupplier nanoTime,
      LongSupplier elapsedNanos)
      throws IOException {
    this.self = config.self();
    this.ports = ports;
    this.thread = thread;
    ImageFile copy = PolicyCopyFile.copyIn(config.directory());
    this.copyThread = copyThread;
    stores =
        new PolicyStores(
            new FollowerPolicyStore(
                ports.source(), copy, copyThread, elapsedNanos, ports.runtime().newRandom()));
    planner =
        new VoterPlanner(
            self, ports.enrolled(), ports.links(), config.replaceVoterAfter().toNanos(), nanoTime);
    EpochExchange exchange = new EpochExchange(ports.exchange());
    reconciler = new VoterReconciler(self, planner, exchange, ports, this::resign);
    driver = new QuorumDriver(config, ports, stores, planner, exchange, blocking, thread, nanoTime);
  }

  /** Starts following or voting. Until then the node serves the policy that it last saved. */
  public void start() {
    driver.start();
    repeat(TICK_MILLIS, driver::tick);
    repeat(TICK_MILLIS, this::checkVoters);
    repeat(TICK_MILLIS, stores.follower()::checkOwnVoter);
  }

  /**
   * Completes once the watchers of {@link #store} have all that this node's voter showed before the
   * start, or the voter has failed. The copy of a voter that was killed lacks the last second.
   */
  public CompletionStage<Void> replayed() {
    return driver.replayed();
  }

  /** Returns this node's replica of policy. */
  public PolicyStore store() {
    return stores.follower();
  }

  /** Returns the policy thread, which must not be blocked. */
  public ScheduledExecutorService thread() {
    return thread;
  }

  /**
   * Repeats a short task on the policy thread with a fixed delay. An exception is logged and does
   * not cancel later runs.
   */
  public void repeat(long pauseMillis, Runnable task) {
    var _ =
        thread.scheduleWithFixedDelay(
            () -> {
              try {
                task.run();
              } catch (RuntimeException e) {
                log.warn("a periodic policy task failed and will be retried: {}", e.toString());
              }
            },
            pauseMillis,
            pauseMillis,
            TimeUnit.MILLISECONDS);
  }

  /**
   * Saves a follower's copy, and returns whether that succeeded within five seconds. A voter has
   * its log.
   */
  public boolean saveCopy() {
    try {
      return stores.voter() != null
          || stores.follower().saveNow().get(SAVE_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException | RejectedExecutionException e) {
      log.debug("the copy of policy is not saved yet", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return false;
  }

  /**
   * Shows a committed policy that no voter sent, if it passes verification. A voter's log stays as
   * it is, and catches up later.
   */
  CompletionStage<Void> adopt(PolicyImage delivered, FleetExcerpts excerpts)
      throws PolicyException {
    if (!actsAsVoter()) {
      return stores.follower().adopt(excerpts.cutLike(store().snapshot(), delivered, self));
    }
    if (delivered.snapshot().isExcerpt()) {
      throw new PolicyException(
          PolicyException.Code.CONFLICT, "this node votes, and takes no excerpt");
    }
    return stores.follower().adopt(delivered);
  }

  /**
   * Returns whether this node acts as a voter, which serves followers and so needs the whole
   * policy.
   */
  boolean actsAsVoter() {
    return stores.voter() != null && store().status().role() != Role.FOLLOWER;
  }

  /** Returns whether a recovery has ended this node's vote, and the node has yet to resign. */
  boolean votesInEarlierEpoch() {
    return stores.voter() != null && !voterEpoch().equals(ports.epochs().label());
  }

  /** Returns the epoch label of this node's voter. */
  public String voterEpoch() {
    return stores.voterEpoch();
  }

  /**
   * Accepts an invitation to join the given voters.
   *
   * @return false if the sender is not a known voter, or this node may not vote
   */
  public boolean acceptInvitation(NodeId by, List<NodeId> voters) {
    if (!store().status().voters().contains(by)
        || ports.enrolled().rights(self).vote() != Vote.YES) {
      return false;
    }
    driver.on(state -> state.onInvited(voters));
    return true;
  }

  /**
   * Makes this node the only voter of a new epoch, on an operator's order.
   *
   * @param force true to recover although a majority of the voters is in reach
   * @param completion turns this node's newest policy into the one to begin with
   * @return the first version of the epoch, or a {@link PolicyException}, after which the order may
   *     be retried
   */
  public CompletionStage<Long> recover(
      EpochStatement order, boolean force, UnaryOperator<PolicyImage> completion) {
    return driver.recover(order, force, completion);
  }

  /**
   * As {@link VotingPolicyStore#handOver}, if this node has a vote. Blocks until that has ended.
   */
  public void handOver() throws InterruptedException {
    VotingPolicyStore voter = stores.voter();
    if (voter != null) {
      CountDownLatch done = new CountDownLatch(1);
      var _ = voter.handOver().thenRun(done::countDown);
      done.await();
    }
  }

  /**
   * Takes present voters that this node did not know. A follower tries them, and a voter asks them
   * whether it was replaced. Call on the policy thread.
   */
  public void onReferral(List<NodeId> voters) {
    stores.follower().onReferral(voters);
    VotingPolicyStore voter = stores.voter();
    if (voter != null && driver.hasVote()) {
      VoterSetQuery.ask(ports, voters, voting -> onVoting(voting, voter, new TreeSet<>(voters)));
    }
  }

  /** Reports that this node is a voter without a log, and that no other has given it a new one. */
  public Optional<Problem> lostLog(Supplier<String> name) {
    return ticksWithoutLog.get() < LOST_LOG_TICKS
        ? Optional.empty()
        : Optional.of(
            ProblemKind.POLICY_FROZEN.of(
                "policy",
                "",
                "voter %s has no log, as after a restore from a backup, so policy is frozen: requests go on, but no key or node can be added"
                    .formatted(name.get()),
                store().status().voters().size() <= 1
                    ? "run `rhizome policy recover --from %s`, which takes the newest policy in reach"
                        .formatted(name.get())
                    : "start the other voters; if they have no log either, `rhizome policy status` names the `policy recover` command to run"));
  }

  private void checkVoters() {
    SortedMap<NodeId, Member> usable = new TreeMap<>(ports.membership().get().members());
    usable.values().removeIf(member -> !member.status().usable());
    PolicyStatus status = store().status();
    // A node that learns of an epoch which it began itself knows no voter.
    boolean isVoter =
        status.voters().isEmpty()
            ? ports.epochs().current().filter(epoch -> epoch.node().equals(self)).isPresent()
            : status.voters().contains(self);
    boolean lacksLog =
        status.role() == Role.FOLLOWER
            && status.version() > 0
            && isVoter
            && status.overdueNanos() >= LOST_NANOS
            && Optional.ofNullable(stores.voter()).map(VotingPolicyStore::beganAfresh).orElse(true);
    ticksWithoutLog.updateAndGet(ticks -> lacksLog ? ticks + 1 : 0);
    planner.observe(usable.keySet(), status.voters());
    planner.setSuspected(
        usable.values().stream()
            .filter(member -> member.status() == Member.Status.SUSPECT)
            .map(Member::id)
            .toList());
    planner.setLeaving(
        usable.values().stream().filter(NodeAdvertisement::isRetiring).map(Member::id).toList());
    VotingPolicyStore voter = stores.voter();
    if (voter == null || !driver.hasVote()) {
      return;
    }
    // The store stays a follower until the voter has caught up, which a removed voter never does.
    PolicyStatus own = voter.status();
    if (own.role() == Role.VOTER && own.ageNanos() >= LOST_NANOS) {
      // Another voter may be the leader and may have removed this node.
      SortedSet<NodeId> others = new TreeSet<>(status.voters());
      others.addAll(own.voters());
      others.remove(self);
      VoterSetQuery.ask(ports, others, voting -> onVoting(voting, voter, others));
    } else if (status.role() == Role.LEADER) {
      reconciler.tick(usable.keySet(), status, store().snapshot(), voter);
    }
  }

  /**
   * Resigns if this voter was replaced while it was away. Only the leader's answer is
   * authoritative, and the leader may be a voter that this node does not know yet.
   */
  private void onVoting(Voting voting, VotingPolicyStore voter, Set<NodeId> asked) {
    if (voting.voters().contains(self)) {
      return;
    }
    if (voter.isDecided(voting)) {
      resign(voter, voting.voters());
      return;
    }
    SortedSet<NodeId> unknown = new TreeSet<>(voting.voters());
    unknown.removeAll(asked);
    SortedSet<NodeId> all = new TreeSet<>(asked);
    all.addAll(unknown);
    VoterSetQuery.ask(ports, unknown, answer -> onVoting(answer, voter, all));
  }

  @SuppressWarnings("ReferenceEquality") // Only the same instance counts.
  private void resign(VotingPolicyStore voter, Collection<NodeId> remaining) {
    driver.on(state -> stores.voter() == voter ? state.onLostVote(remaining) : List.of());
  }

  /** Closes the voter, and waits until the follower has saved its copy. */
  @Override
  public void close() {
    driver.stop();
    stores.close();
    copyThread.shutdown();
    thread.shutdown();
    try {
      if (!copyThread.awaitTermination(SAVE_SECONDS, TimeUnit.SECONDS)) {
        log.warn("the copy of policy was not saved within {} s of the stop", SAVE_SECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
