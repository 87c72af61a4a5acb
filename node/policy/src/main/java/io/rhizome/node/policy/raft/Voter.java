// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.RaftClusterEvent;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.DefaultRaftMember;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.partition.impl.RaftNamespaces;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.LeaveRequest;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.protocols.raft.protocol.RaftServerProtocol;
import io.atomix.protocols.raft.storage.RaftStorage;
import io.atomix.protocols.raft.storage.snapshot.Snapshot;
import io.atomix.protocols.raft.storage.snapshot.SnapshotStore;
import io.atomix.protocols.raft.storage.system.Configuration;
import io.atomix.storage.StorageException;
import io.atomix.storage.StorageLevel;
import io.atomix.utils.concurrent.ThreadModel;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.PolicyFeed;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.ProposalGuard;
import io.rhizome.node.policy.raft.disk.CommittedFile;
import io.rhizome.node.policy.raft.disk.LogForce;
import io.rhizome.node.policy.raft.disk.TornTail;
import io.rhizome.node.policy.raft.disk.UnforcedSegments;
import io.rhizome.node.policy.raft.disk.VoteFile;
import io.rhizome.node.policy.raft.disk.VoterFailure;
import io.rhizome.node.policy.raft.guards.DoubleVoteGuard;
import io.rhizome.node.policy.raft.guards.DurableAppendGuard;
import io.rhizome.node.policy.raft.guards.EarlyVoteGuard;
import io.rhizome.node.policy.raft.guards.LogTruncationGuard;
import io.rhizome.node.policy.raft.guards.LostResponseGuard;
import io.rhizome.node.policy.raft.guards.PromotionGuard;
import io.rhizome.node.policy.raft.guards.RaftInterceptor;
import io.rhizome.node.policy.raft.guards.StaleCommitGuard;
import io.rhizome.node.policy.raft.guards.StaleEntryGuard;
import io.rhizome.node.policy.raft.guards.StepDownGuard;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An Atomix Raft server with its guards. After a failure it is inert and must be closed.
 * Thread-safe; starting and closing block.
 */
final class Voter implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Voter.class);
  private static final int SEGMENT_BYTES = 1 << 20;
  static final int ENTRY_BYTES = 64 << 10;

  /**
   * The maximum election time-out while joining. Atomix retries a join only after two time-outs,
   * which could take a minute on slow links.
   */
  private static final Duration JOINING = Duration.ofSeconds(4);

  private static final long CLOSE_SECONDS = 5;

  private final VoterConfig config;
  private final ScheduledExecutorService executor;
  private final MemberId self;
  private final VoterFailure failure = new VoterFailure();
  private final LogForce force;
  private final PolicyReplica replica;
  private final PolicyPublisher shown;
  private final RaftServerProtocol protocol;
  private final ContactTracker contacts;
  private final Proposer proposer;
  private final EarlyVoteGuard early;
  private final HeardLeaderGuard heard;
  private final LeadershipTransfer handOver;
  private final RaftContext raft;
  private final VoterProbes probes;
  private final AdaptiveTimeouts timeouts;
  private final IdleHeartbeats heartbeats;
  private final RaftThreads threads;
  private final StaleVoterRemoval lostVote;
  private final CommittedFile committed;
  private final LogReplay replay;
  private final CompletableFuture<Void> ready = new CompletableFuture<>();
  private volatile @Nullable Leaving leaving;
  private final AtomicBoolean closed = new AtomicBoolean();
  private final boolean afresh;

  Voter(
      VoterConfig config,
      VoterTransport transport,
      ProposalGuard guard,
      PolicyFeed feed,
      ScheduledExecutorService executor,
      LongSupplier nanoTime)
      throws IOException {
    this.config = config;
    this.executor = executor;
    this.self = MemberId.from(config.self().toString());
    LogForce.createDirectories(config.directory());
    TornTail.report(config.directory());
    force = new LogForce(config.room(), failure);
    committed = new CommittedFile(config.directory().resolve("committed"));
    PolicyFeed applied = new PolicyFeed(PolicyImage.EMPTY);
    replica =
        new PolicyReplica(
            applied, config.verifier(), force, failure, this::snapshotIndex, this::appliedIndex);
    shown = new PolicyPublisher(applied, feed, this::beforeShowing);
    SenderAuthorization senders =
        new SenderAuthorization(config.self(), this::isMember, config.mayVote(), config.dead());
    timeouts = new AdaptiveTimeouts(config.election());
    RaftWire wire =
        new RaftWire(
            config.self(),
            transport,
            senders,
            executor,
            () -> timeouts.callNanos(config.call().toNanos()));
    VoteFile votes = new VoteFile(config.directory().resolve("votes"), failure);
    early = new EarlyVoteGuard();
    StaleEntryGuard entries = new StaleEntryGuard();
    contacts = new ContactTracker(nanoTime);
    probes = new VoterProbes(transport, this::others, nanoTime, timeouts, this::onMeasured);
    heartbeats =
        new IdleHeartbeats(
            this::server, transport, failure, wire::send, contacts, probes, nanoTime);
    heard = new HeardLeaderGuard(nanoTime, () -> server().getElectionTimeout());
    handOver = new LeadershipTransfer(this::server, transport, heard, probes, executor, nanoTime);
    interceptors(guard, votes, entries, wire).forEach(each -> each.install(wire.dispatcher()));
    protocol = wire.dispatcher().protocol();
    proposer = new Proposer(self, protocol, replica);
    UnforcedSegments.remove(config.directory());
    raft = open();
    threads = new RaftThreads(raft, heartbeats.thread(), transport, failure);
    replay = new LogReplay(raft, shown, failure);
    votes.resumeIn(raft.getTerm());
    afresh = raft.getCluster().getConfiguration() == null;
    entries.attach(raft);
    early.attach(raft);
    raft.getCluster().addListener(this::onMembers);
    lostVote = new StaleVoterRemoval(config, probes, protocol, executor, failure);
    probes.start();
    begin(() ->
        transport.serve(VoterProbes.answering(this::voters, handOver.answering(wire::handle))));
  }

  /** Lists the interceptors in order from the wire to Atomix. */
  private List<RaftInterceptor> interceptors(
      ProposalGuard guard, VoteFile votes, StaleEntryGuard entries, RaftWire wire) {
    return List.of(
        handOver,
        heard,
        new CommitNotice(this::server, wire::send),
        new DurableAppendGuard(force, task -> raft.getThreadContext().execute(task)),
        new CommandGuard(guard, () -> replica.feed().image().snapshot(), force),
        new DoubleVoteGuard(config.self(), votes),
        new PromotionGuard(this::configuration),
        shown,
        new StaleCommitGuard(),
        new LostResponseGuard(),
        new LogTruncationGuard(),
        new StepDownGuard(),
        early,
        entries,
        contacts,
        heartbeats);
  }

  private RaftContext server() {
    return raft;
  }

  private @Nullable Configuration configuration() {
    return raft.getCluster().getConfiguration();
  }

  private RaftContext open() throws IOException {
    LogCipher cipher = config.cipher();
    SnapshotStore sealed = cipher == null ? null : new SealedSnapshots(config.directory(), cipher);
    try {
      RaftStorage storage =
          RaftStorage.builder()
              .withPrefix(PolicyReplica.NAME)
              .withDirectory(config.directory().toFile())
              .withStorageLevel(StorageLevel.DISK)
              .withNamespace(
                  cipher == null ? RaftNamespaces.RAFT_STORAGE : SealedLog.format(cipher))
              .withMaxSegmentSize(SEGMENT_BYTES)
              .withMaxEntrySize(ENTRY_BYTES)
              .withDynamicCompaction(false)
              .build();
      RaftContext opened =
          new RaftContext(
              PolicyReplica.NAME,
              self,
              new LocalMembershipService(self),
              protocol,
              storage,
              new PolicyPrimitiveRegistry(replica),
              ThreadModel.SHARED_THREAD_POOL.factory("raft-policy-%d", 1, log),
              true) {
            @Override
            public SnapshotStore getSnapshotStore() {
              return sealed == null ? super.getSnapshotStore() : sealed;
            }

            @Override
            public void setLastApplied(long index) {
              shown.onApplied(index, getCommitIndex());
              super.setLastApplied(index);
              threads.onApplied();
            }
          };
      opened.setElectionTimeout(config.election());
      opened.setHeartbeatInterval(config.heartbeat());
      return opened;
    } catch (StorageException e) {
      throw new IOException(
          "policy cannot be kept in %s, is it another node's? %s".formatted(config.directory(), e),
          e);
    }
  }

  /**
   * Updates the election time-out. Atomix reads it whenever it waits for a leader or becomes one.
   */
  private void onMeasured() {
    Duration election = hasVote() ? timeouts.election() : shorter(timeouts.election(), JOINING);
    if (!closed.get() && !election.equals(raft.getElectionTimeout())) {
      log.info("policy: election time-out is now {} ms", election.toMillis());
      raft.getThreadContext().execute(() -> raft.setElectionTimeout(election));
    }
  }

  private boolean hasVote() {
    return raft.getCluster().getMember().getType() == RaftMember.Type.ACTIVE;
  }

  private static Duration shorter(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? one : other;
  }

  private void begin(Runnable serve) throws IOException {
    replay.start(committed.load());
    boolean hadVote = hasVote();
    raft.awaitState(
        RaftContext.State.READY,
        state -> {
          ready.complete(null);
          raft.getThreadContext().execute(this::restartElectionTimer);
        });
    if ((!afresh && hadVote) || config.seeds().isEmpty()) {
      serve.run();
      onError(raft.getCluster().bootstrap(List.of(self)));
      raft.getThreadContext().execute(this::leadAlone);
      return;
    }
    CompletableFuture<StaleVoterRemoval.Return> free =
        afresh
            ? lostVote.settled()
            : CompletableFuture.completedFuture(StaleVoterRemoval.Return.JOIN);
    VoterJoin join = new VoterJoin(raft, ids(config.seeds()), early, executor, closed::get);
    onError(
        free.thenCompose(how -> {
          serve.run();
          if (how == StaleVoterRemoval.Return.STAY) {
            return raft.getCluster().bootstrap(ids(List.of(config.self(), config.seeds().first())));
          }
          return afresh ? join.joinWithTimeout(ready) : join.joinWithRetries();
        }));
  }

  /** Makes a state last before anyone acts on it. */
  private void beforeShowing(long index) {
    try {
      // An index beyond the forced log would look like damage after a power cut.
      force.through(index);
      committed.save(index);
    } catch (IOException e) {
      failure.fail(new UncheckedIOException("cannot write in " + config.directory(), e));
    } catch (IllegalStateException e) {
      log.debug("entry {} is shown by a voter that has stopped", index, e);
    }
  }

  private static List<MemberId> ids(Collection<NodeId> nodes) {
    return nodes.stream().map(node -> MemberId.from(node.toString())).toList();
  }

  private void onError(CompletableFuture<Void> step) {
    var _ =
        step.exceptionally(error -> {
          failure.fail(error);
          ready.completeExceptionally(error);
          return null;
        });
  }

  /**
   * Restarts the election timer. If it expires before a follower has applied its committed entries,
   * Atomix never restarts it and the node never campaigns. An append of term 0 restarts the timer
   * and has no other effect.
   */
  private void restartElectionTimer() {
    if (raft.getRole() == RaftServer.Role.FOLLOWER && raft.getTerm() > 0) {
      var _ = raft.getRaftRole().onAppend(new AppendRequest(0, self.id(), 0, 0, List.of(), 0));
    }
  }

  /** Starts an election at once if this node is the only voter. */
  private void leadAlone() {
    if (others().isEmpty() && raft.getRole() == RaftServer.Role.FOLLOWER) {
      force.checkRoom();
      raft.transition(RaftServer.Role.CANDIDATE);
    }
  }

  MemberId self() {
    return self;
  }

  Proposer proposer() {
    return proposer;
  }

  PolicyReplica replica() {
    return replica;
  }

  VoterFailure failure() {
    return failure;
  }

  boolean beganAfresh() {
    return afresh;
  }

  boolean hasReplayed() {
    return replay.isDone();
  }

  CompletableFuture<Void> ready() {
    return ready.copy();
  }

  Optional<MemberId> leader() {
    return Optional.ofNullable(raft.getLeader()).map(DefaultRaftMember::memberId);
  }

  boolean isLeader() {
    return raft.getRole() == RaftServer.Role.LEADER;
  }

  long term() {
    return raft.getTerm();
  }

  /** Returns the term of the current configuration, or 0 if there is none. */
  long configurationTerm() {
    Configuration known = configuration();
    return known == null ? 0 : known.term();
  }

  SortedSet<NodeId> voters() {
    SortedSet<NodeId> voters = new TreeSet<>();
    for (RaftMember member : raft.getCluster().getMembers()) {
      if (member.getType() == RaftMember.Type.ACTIVE) {
        voters.add(NodeId.parse(member.memberId().id()));
      }
    }
    return voters;
  }

  private SortedSet<NodeId> others() {
    SortedSet<NodeId> others = voters();
    others.remove(config.self());
    return others;
  }

  /** Returns whether the remaining voters are fewer than a majority. */
  boolean cannotDecideWithout(Collection<NodeId> missing) {
    int all = voters().size();
    return all - missing.size() < all / 2 + 1;
  }

  CompletableFuture<List<NodeId>> missing() {
    return probes.missing();
  }

  /** As {@link io.rhizome.node.policy.PolicyStatus#ageNanos}. */
  long ageNanos() {
    List<MemberId> others = ids(others());
    boolean mayHaveLed = isLeader() || !others.isEmpty();
    long sinceMajority = mayHaveLed ? contacts.sinceMajorityNanos(others) : Long.MAX_VALUE;
    return Math.min(sinceMajority, contacts.sinceLedNanos());
  }

  long electionMillis() {
    return raft.getElectionTimeout().toMillis();
  }

  /** Returns whether the last contact with a majority is older than an RPC time-out. */
  boolean outOfTouch(long leastNanos) {
    return ageNanos() > timeouts.callNanos(leastNanos);
  }

  private boolean isMember(NodeId node) {
    MemberId member = MemberId.from(node.toString());
    return node.equals(config.self())
        || raft.getCluster().getMember(member) != null
        || new Leaving(member, raft.getTerm()).equals(leaving);
  }

  /** A leader that removes itself keeps leading until the change is committed. */
  private record Leaving(MemberId leader, long term) {}

  private void onMembers(RaftClusterEvent event) {
    probes.hurry();
    MemberId member = event.subject().memberId();
    if (event.type() == RaftClusterEvent.Type.LEAVE && member.equals(contacts.lastLeader())) {
      leaving = new Leaving(member, raft.getTerm());
    }
  }

  private long snapshotIndex() {
    Snapshot snapshot = raft.getSnapshotStore().getCurrentSnapshot();
    return snapshot == null ? 0 : snapshot.index();
  }

  private long appliedIndex() {
    return raft.getLastApplied();
  }

  CompletableFuture<Void> handOver() {
    return failure.cause() != null || closed.get()
        ? CompletableFuture.completedFuture(null)
        : handOver.begin();
  }

  CompletableFuture<Void> leave() {
    return raft.getCluster().leave();
  }

  CompletableFuture<Void> remove(NodeId dead) {
    Optional<MemberId> leader = leader();
    if (leader.isEmpty()) {
      return CompletableFuture.failedFuture(new IllegalStateException("no leader is known"));
    }
    DefaultRaftMember member =
        new DefaultRaftMember(
            MemberId.from(dead.toString()), RaftMember.Type.ACTIVE, Instant.EPOCH);
    return protocol
        .leave(leader.get(), LeaveRequest.builder().withMember(member).build())
        .thenCompose(response ->
            response.status() == RaftResponse.Status.OK
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.failedFuture(
                    // Atomix gives no reason while it cannot take a change of voters.
                    new IllegalStateException(
                        Objects.toString(
                            response.error(),
                            "the leader is new, or another change of voters is under way"))));
  }

  /**
   * Deactivates the server and treats its whole log as committed, for recovery. The log may hold
   * entries that the lost majority committed without this voter's knowledge.
   */
  CompletableFuture<PolicyImage> retire() {
    CompletableFuture<Void> applied = new CompletableFuture<>();
    raft.getThreadContext()
        .execute(() -> {
          raft.transition(RaftServer.Role.INACTIVE);
          long index = raft.getLogWriter().getLastIndex();
          if (index <= raft.getLastApplied()) {
            applied.complete(null);
            return;
          }
          raft.setCommitIndex(index);
          var _ =
              raft.getServiceManager()
                  .apply(index)
                  .whenComplete((result, error) -> applied.complete(null));
        });
    return applied
        .completeOnTimeout(null, CLOSE_SECONDS, TimeUnit.SECONDS)
        .thenApply(done -> replica.feed().image());
  }

  @Override
  public void close() {
    if (!closed.compareAndSet(false, true)) {
      return;
    }
    failure.close();
    probes.close();
    lostVote.close();
    ready.completeExceptionally(new IllegalStateException("closed"));
    CompletableFuture<Void> inactive = new CompletableFuture<>();
    raft.getThreadContext()
        .execute(() -> {
          try {
            raft.transition(RaftServer.Role.INACTIVE);
          } finally {
            inactive.complete(null);
          }
        });
    try {
      inactive.get(CLOSE_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      log.warn("the voter is closed while it is busy: {}", e.toString());
    }
    raft.getCluster().close();
    raft.close();
    try {
      committed.close();
    } catch (IOException e) {
      log.warn("cannot close the voter's files: {}", e.toString());
    }
  }
}
