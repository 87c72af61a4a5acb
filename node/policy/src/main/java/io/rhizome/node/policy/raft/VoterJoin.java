// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.impl.RaftContext;
import io.rhizome.node.policy.raft.disk.VoterFailure.NoVoteException;
import io.rhizome.node.policy.raft.guards.EarlyVoteGuard;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Joins a node to the voter set. Thread-safe. Does not block. */
final class VoterJoin {
  private static final Logger log = LoggerFactory.getLogger(VoterJoin.class);
  private static final int ATTEMPTS = 30;

  /** The join time-out of a node with an empty log. */
  private static final long SECONDS = 40;

  private final RaftContext raft;
  private final Collection<MemberId> seeds;
  private final EarlyVoteGuard early;
  private final ScheduledExecutorService executor;
  private final BooleanSupplier closed;

  VoterJoin(
      RaftContext raft,
      Collection<MemberId> seeds,
      EarlyVoteGuard early,
      ScheduledExecutorService executor,
      BooleanSupplier closed) {
    this.raft = raft;
    this.seeds = seeds;
    this.early = early;
    this.executor = executor;
    this.closed = closed;
  }

  /**
   * Joins with a time-out, for a node that loses nothing by giving up. Succeeds once the node is a
   * voter, even if the join response was lost.
   */
  CompletableFuture<Void> joinWithTimeout(CompletableFuture<Void> ready) {
    CompletableFuture<Void> late = new CompletableFuture<>();
    scheduleTimeout(ready, late);
    return CompletableFuture.anyOf(joinWithRetries(), ready, late).thenAccept(first -> {});
  }

  /**
   * A node that may already count as a voter must keep its log, so it retries instead of failing.
   */
  private void scheduleTimeout(CompletableFuture<Void> ready, CompletableFuture<Void> late) {
    Runnable onTimeout =
        () -> {
          if (!early.mayBeCounted()) {
            late.completeExceptionally(new NoVoteException(SECONDS));
          } else if (!closed.getAsBoolean() && !ready.isDone()) {
            log.info("no answer within {} s: the vote is asked for again", SECONDS);
            var _ = raft.getCluster().join(seeds);
            scheduleTimeout(ready, late);
          }
        };
    var _ = executor.schedule(onTimeout, SECONDS, TimeUnit.SECONDS);
  }

  /**
   * Joins with retries. The leader rejects a join or promotion during another configuration change.
   */
  CompletableFuture<Void> joinWithRetries() {
    return join(ATTEMPTS);
  }

  private CompletableFuture<Void> join(int attempts) {
    return raft.getCluster()
        .join(seeds)
        .exceptionallyCompose(refused -> {
          boolean last = attempts <= 1 && !early.mayBeCounted();
          if (closed.getAsBoolean() || last) {
            return CompletableFuture.failedFuture(refused);
          }
          log.info("no vote yet: {}", refused.getMessage());
          Executor later =
              CompletableFuture.delayedExecutor(
                  raft.getElectionTimeout().toNanos(), TimeUnit.NANOSECONDS, executor);
          return CompletableFuture.completedFuture(attempts - 1)
              .thenComposeAsync(this::join, later);
        });
  }
}
