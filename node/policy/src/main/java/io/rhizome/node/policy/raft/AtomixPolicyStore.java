// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.atomix.cluster.MemberId;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyException.Code;
import io.rhizome.node.policy.PolicyFeed;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySource.Voting;
import io.rhizome.node.policy.PolicyStatus;
import io.rhizome.node.policy.PolicyWatcher;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalGuard;
import io.rhizome.node.policy.VotingPolicyStore;
import io.rhizome.node.policy.raft.Proposer.Outcome;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * The policy store of a voter, built on Atomix Raft. Thread-safe; only {@link #start} and {@link
 * #close} block, on disk.
 */
public final class AtomixPolicyStore implements VotingPolicyStore {
  private static final int MAX_PROPOSALS = 256;
  private static final long RETRY_MILLIS = 50;
  private static final long LOST_NANOS = 1_000_000_000L;

  private final VoterConfig config;
  private final ScheduledExecutorService scheduler;
  private final LongSupplier nanoTime;
  private final PolicyFeed feed;
  private final VoterSupervisor supervisor;
  private final Semaphore proposals = new Semaphore(MAX_PROPOSALS);
  private volatile boolean closed;

  private AtomixPolicyStore(
      VoterConfig config,
      ScheduledExecutorService scheduler,
      LongSupplier nanoTime,
      PolicyFeed feed,
      VoterSupervisor supervisor) {
    this.config = config;
    this.scheduler = scheduler;
    this.nanoTime = nanoTime;
    this.feed = feed;
    this.supervisor = supervisor;
  }

  /**
   * Starts from the directory's state. If it is empty, bootstraps or joins as configured. {@link
   * #ready} completes once the node is a voter.
   *
   * @param transport the store registers its handler here
   * @param guard checks every proposal before it is replicated
   * @param scheduler the caller stops it after closing this store
   * @param nanoTime a clock that includes system sleep, such as {@link
   *     io.rhizome.node.policy.time.ElapsedTime}
   * @throws IOException if the directory cannot be used
   */
  public static AtomixPolicyStore start(
      VoterConfig config,
      VoterTransport transport,
      ProposalGuard guard,
      ScheduledExecutorService scheduler,
      LongSupplier nanoTime)
      throws IOException {
    PolicyFeed feed = new PolicyFeed(PolicyImage.EMPTY);
    VoterSupervisor supervisor =
        new VoterSupervisor(
            config.room(),
            () -> new Voter(config, transport, guard, feed, scheduler, nanoTime),
            scheduler);
    return new AtomixPolicyStore(config, scheduler, nanoTime, feed, supervisor);
  }

  @Override
  public CompletionStage<Void> ready() {
    return supervisor.ready();
  }

  @Override
  public boolean hasReplayed() {
    return supervisor.voter().hasReplayed();
  }

  @Override
  public boolean beganAfresh() {
    return supervisor.voter().beganAfresh();
  }

  @Override
  public boolean hasStopped() {
    return !closed && supervisor.voter().failure().cause() != null;
  }

  /** Leaves the voter set. Afterwards, close the store and delete its directory. */
  public CompletionStage<Void> leave() {
    return supervisor.voter().leave();
  }

  @Override
  public CompletionStage<Void> remove(NodeId dead) {
    return supervisor.voter().remove(dead);
  }

  @Override
  public CompletionStage<Void> begin(PolicyImage image) {
    return new ImageRestore(supervisor.voter(), scheduler, image).start();
  }

  @Override
  public boolean isDecided(Voting voting) {
    return voting.current()
        && voting.leadsIn() >= Math.max(1, supervisor.voter().configurationTerm());
  }

  /** Returns the current election time-out. */
  long electionMillis() {
    return supervisor.voter().electionMillis();
  }

  @Override
  public CompletionStage<Void> handOver() {
    return supervisor.voter().handOver();
  }

  @Override
  public CompletionStage<PolicyImage> retire() {
    return supervisor.voter().retire();
  }

  @Override
  public CompletionStage<Long> propose(Proposal proposal) {
    try {
      keepRoomForDeletions(proposal);
    } catch (IOException e) {
      return failed(Code.FAILED, "policy: " + e.getMessage());
    }
    byte[] encoded = PolicyCodec.encode(proposal);
    if (!proposals.tryAcquire()) {
      return failed(Code.NO_QUORUM, MAX_PROPOSALS + " proposals wait already; try again later");
    }
    PendingProposal proposing = new PendingProposal(encoded);
    proposing.next();
    return proposing.result.whenComplete((version, error) -> proposals.release());
  }

  /**
   * Applies only to a lone voter. Among several, one full disk must not block the others' writes.
   */
  private void keepRoomForDeletions(Proposal proposal) throws IOException {
    // A revocation adds a record too, and then replaces the mesh key.
    boolean deletes = proposal.changes().stream().anyMatch(change -> change.body() == null);
    boolean adds =
        proposal.changes().stream()
            .anyMatch(change -> !snapshot().resources().containsKey(change.key()));
    if (adds && !deletes && supervisor.voter().voters().size() == 1) {
      config.room().requireForAddition();
    }
  }

  /** Retries one proposal until it has a result or its deadline passes. */
  private final class PendingProposal {
    private final byte[] encoded;
    private final long endNanos = nanoTime.getAsLong() + config.propose().toNanos();
    private final CompletableFuture<Long> result = new CompletableFuture<>();
    private volatile boolean sent;

    PendingProposal(byte[] encoded) {
      this.encoded = encoded;
    }

    void next() {
      Voter voter = supervisor.voter();
      Throwable cause = voter.failure().cause();
      if (cause != null || closed) {
        fail(Code.FAILED, cause == null ? "policy is closed" : "policy: " + cause.getMessage());
        return;
      }
      Optional<MemberId> leader = voter.leader();
      if (leader.isEmpty() || voter.outOfTouch(LOST_NANOS)) {
        retry(
            "voter "
                + config.self().shortName()
                + " is not in touch with a leader that has a majority");
        return;
      }
      var _ = voter.proposer().attempt(leader.get(), encoded).thenAccept(this::onOutcome);
    }

    private void onOutcome(Outcome outcome) {
      if (outcome instanceof Outcome.Answered answered) {
        try {
          result.complete(ProposalResult.read(answered.answer().toArray()));
        } catch (PolicyException e) {
          result.completeExceptionally(e);
        }
      } else if (outcome instanceof Outcome.Refused refused) {
        result.completeExceptionally(ProposalResult.refusal(refused.why()));
      } else if (outcome instanceof Outcome.Failed failed) {
        sent |= failed.sent();
        retry(failed.why());
      }
    }

    private void retry(String why) {
      Voter voter = supervisor.voter();
      var _ =
          voter
              .missing()
              .thenAccept(missing -> retryWithout(voter, missing, why))
              .exceptionally(error -> {
                result.completeExceptionally(error);
                return null;
              });
    }

    private void retryWithout(Voter voter, List<NodeId> missing, String why) {
      if (voter.cannotDecideWithout(missing)) {
        giveUp(
            "no quorum (%d of %d voters unreachable: %s)"
                .formatted(
                    missing.size(),
                    voter.voters().size(),
                    missing.stream().map(NodeId::shortName).collect(Collectors.joining(", "))));
      } else if (nanoTime.getAsLong() - endNanos >= 0) {
        giveUp("no answer in time: " + why);
      } else {
        var _ = scheduler.schedule(this::next, RETRY_MILLIS, TimeUnit.MILLISECONDS);
      }
    }

    private void giveUp(String why) {
      result.completeExceptionally(PolicyException.undecided(sent, why));
    }

    private void fail(Code code, String why) {
      result.completeExceptionally(new PolicyException(code, why));
    }
  }

  private static CompletionStage<Long> failed(Code code, String why) {
    return CompletableFuture.failedFuture(new PolicyException(code, why));
  }

  @Override
  public PolicyImage image() {
    return feed.image();
  }

  @Override
  public Runnable watch(long after, PolicyWatcher watcher) {
    return feed.watch(after, watcher);
  }

  @Override
  public PolicyStatus status() {
    Voter voter = supervisor.voter();
    // The age is read before the version, which can only get newer.
    long ageNanos = voter.ageNanos();
    return new PolicyStatus(
        voter.isLeader() ? PolicyStatus.Role.LEADER : PolicyStatus.Role.VOTER,
        List.copyOf(voter.voters()),
        voter.leader().map(id -> NodeId.parse(id.id())),
        voter.term(),
        snapshot().version(),
        ageNanos);
  }

  @Override
  public void close() {
    closed = true;
    supervisor.close();
  }
}
