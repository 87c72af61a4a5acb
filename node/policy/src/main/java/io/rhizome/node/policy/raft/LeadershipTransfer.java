// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.atomix.protocols.raft.RaftServer.Role;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.raft.VoterTransport.Handler;
import io.rhizome.node.policy.raft.guards.RaftDispatcher;
import io.rhizome.node.policy.raft.guards.RaftInterceptor;
import io.rhizome.node.policy.raft.guards.RaftRpc;
import java.net.ConnectException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the lead to another voter before this one stops (Ongaro 2014, section 3.10). Thread-safe.
 *
 * <ol>
 *   <li>The leader takes no more proposals, and waits until another voter has its whole log.
 *   <li>It steps down and tells all voters, so that their {@link HeardLeaderGuard} lets go. Each
 *       answers whether it is stopping too.
 *   <li>It asks one that stays, and has the whole log, to begin an election at once.
 *   <li>It waits for the new leader, who may need its vote.
 * </ol>
 *
 * <p>A voter that is stopping never stands for election.
 */
final class LeadershipTransfer implements RaftInterceptor {
  private static final Logger log = LoggerFactory.getLogger(LeadershipTransfer.class);

  /** The subjects of the two messages, whose body is the term of the leader that resigned. */
  private static final String RESIGNED = "resigned";

  private static final String CAMPAIGN = "campaign";
  private static final byte STAYS = 1;
  private static final byte STOPS = 0;
  private static final long POLL_MILLIS = 10;
  private static final long CATCH_UP_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long CALL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Bounds the whole hand-over. An ordinary election on fast links takes half as long. */
  private static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final Supplier<RaftContext> raft;
  private final VoterTransport transport;
  private final HeardLeaderGuard heard;
  private final VoterProbes probes;
  private final ScheduledExecutorService scheduler;
  private final LongSupplier nanoTime;
  private volatile boolean stopping;
  private volatile boolean refusesProposals;

  /** Takes a supplier of the server, which is created after its interceptors. */
  LeadershipTransfer(
      Supplier<RaftContext> raft,
      VoterTransport transport,
      HeardLeaderGuard heard,
      VoterProbes probes,
      ScheduledExecutorService scheduler,
      LongSupplier nanoTime) {
    this.raft = raft;
    this.transport = transport;
    this.heard = heard;
    this.probes = probes;
    this.scheduler = scheduler;
    this.nanoTime = nanoTime;
  }

  @Override
  public void install(RaftDispatcher dispatcher) {
    dispatcher.onSend(RaftRpc.POLL, (to, request, next) -> unless(stopping, request, next));
    dispatcher.onReceive(
        RaftRpc.COMMAND, (request, next) -> unless(refusesProposals, request, next));
    dispatcher.onReceive(
        RaftRpc.OPEN_SESSION, (request, next) -> unless(refusesProposals, request, next));
  }

  private static <Q, R> CompletableFuture<R> unless(boolean refused, Q request, Next<Q, R> next) {
    return refused
        ? CompletableFuture.failedFuture(new ConnectException("the voter is stopping"))
        : next.apply(request);
  }

  /** Answers the messages of a hand-over, and leaves the rest to Raft. */
  Handler answering(Handler others) {
    return (from, subject, body) ->
        (subject.equals(RESIGNED) || subject.equals(CAMPAIGN)) && body.length == Long.BYTES
            ? CompletableFuture.supplyAsync(
                () -> onMessage(from, subject, ByteBuffer.wrap(body).getLong()),
                raft.get().getThreadContext())
            : others.handle(from, subject, body);
  }

  /** Obeys only the current leader, so a late or repeated message has no effect. */
  private byte[] onMessage(NodeId from, String subject, long term) {
    RaftContext server = raft.get();
    RaftMember leader = server.getLeader();
    if (leader != null && nodeOf(leader).equals(from) && server.getTerm() == term) {
      heard.onResigned(term);
      if (subject.equals(CAMPAIGN) && !stopping && server.getRole() == Role.FOLLOWER) {
        server.transition(Role.CANDIDATE);
      }
    }
    return new byte[] {stopping ? STOPS : STAYS};
  }

  private static NodeId nodeOf(RaftMember member) {
    return NodeId.parse(member.memberId().id());
  }

  /** Completes when another voter leads, none can, or the time is up. Never fails. */
  CompletableFuture<Void> begin() {
    stopping = true;
    Run run = new Run();
    ScheduledFuture<?> limit =
        scheduler.schedule(() -> run.done.complete(null), LIMIT_NANOS, TimeUnit.NANOSECONDS);
    raft.get().getThreadContext().execute(run::awaitSuccessor);
    return run.done.whenComplete((done, failure) -> limit.cancel(false));
  }

  /** One hand-over. Its steps run on the Raft thread. */
  private final class Run {
    final CompletableFuture<Void> done = new CompletableFuture<>();
    private final RaftContext server = raft.get();
    private final long startNanos = nanoTime.getAsLong();

    void awaitSuccessor() {
      List<RaftMemberContext> others = server.getCluster().getActiveMemberStates();
      if (server.getRole() != Role.LEADER || others.isEmpty()) {
        refusesProposals = false;
        done.complete(null);
        return;
      }
      refusesProposals = true;
      long last = server.getLogWriter().getLastIndex();
      List<NodeId> upToDate =
          others.stream()
              .filter(other -> other.getMatchIndex() >= last)
              .map(other -> nodeOf(other.getMember()))
              .toList();
      if ((upToDate.isEmpty() || server.getLastApplied() < last)
          && nanoTime.getAsLong() - startNanos < CATCH_UP_NANOS) {
        later(this::awaitSuccessor);
      } else {
        resign(others.stream().map(other -> nodeOf(other.getMember())).toList(), upToDate);
      }
    }

    private void resign(List<NodeId> others, List<NodeId> upToDate) {
      long term = server.getTerm();
      server.transition(Role.FOLLOWER);
      server.setLeader(null);
      refusesProposals = false;
      SortedMap<NodeId, Boolean> stays = new ConcurrentSkipListMap<>();
      CompletableFuture<?>[] answers =
          others.stream()
              .map(other ->
                  send(other, RESIGNED, term)
                      .thenAccept(
                          answer -> stays.put(other, Arrays.equals(answer, new byte[] {STAYS}))))
              .toArray(CompletableFuture<?>[]::new);
      var _ =
          CompletableFuture.allOf(answers)
              .exceptionally(oldOrAbsent -> null)
              .thenRunAsync(() -> choose(term, others, upToDate, stays), server.getThreadContext());
    }

    private void choose(
        long term, List<NodeId> others, List<NodeId> upToDate, SortedMap<NodeId, Boolean> stays) {
      Optional<NodeId> successor =
          upToDate.stream().filter(other -> stays.getOrDefault(other, false)).findFirst();
      if (successor.isPresent()) {
        var _ = send(successor.get(), CAMPAIGN, term);
      } else {
        var _ =
            probes
                .missing()
                .thenAccept(missing -> {
                  if (others.stream()
                      .noneMatch(
                          other -> !missing.contains(other) && stays.getOrDefault(other, true))) {
                    done.complete(null);
                  }
                });
      }
      awaitLeader();
    }

    private void awaitLeader() {
      RaftMember leader = server.getLeader();
      if (leader == null) {
        later(this::awaitLeader);
      } else {
        log.info("policy: handed the lead to node {}", nodeOf(leader).shortName());
        done.complete(null);
      }
    }

    private CompletableFuture<byte[]> send(NodeId to, String subject, long term) {
      byte[] body = ByteBuffer.allocate(Long.BYTES).putLong(term).array();
      return transport.call(to, subject, body, CALL_NANOS).toCompletableFuture();
    }

    private void later(Runnable step) {
      if (!done.isDone()) {
        var _ = server.getThreadContext().schedule(Duration.ofMillis(POLL_MILLIS), step);
      }
    }
  }
}
