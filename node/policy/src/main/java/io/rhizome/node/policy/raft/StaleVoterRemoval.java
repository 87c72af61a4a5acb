// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.DefaultRaftMember;
import io.atomix.protocols.raft.protocol.LeaveRequest;
import io.atomix.protocols.raft.protocol.RaftServerProtocol;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.raft.disk.VoterFailure;
import java.time.Instant;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes a voter that lost its disk from the voter set before it joins again. The entries that it
 * acknowledged are gone, so its vote could form a majority that lacks committed entries. A node
 * with an empty log therefore asks the voters first, and leaves if they still list it.
 *
 * <p>If only two nodes may vote, no leader can be elected that would let it leave. It then keeps
 * its vote. That is safe, because the other voter has every committed entry, and each leader needs
 * its vote.
 */
final class StaleVoterRemoval {
  private static final Logger log = LoggerFactory.getLogger(StaleVoterRemoval.class);
  private static final long RETRY_MILLIS = 500;

  /** One of two voters asks to leave this often, and then waits as long for a late effect. */
  private static final int ASKS_OF_A_PAIR = 8;

  /** How a node with an empty log gets its vote. */
  enum Return {
    /** It is no voter, and joins. */
    JOIN,
    /** It is still the second of two voters, and gets the log from the first. */
    STAY
  }

  private final NodeId self;
  private final SortedSet<NodeId> seeds;
  private final VoterProbes peers;
  private final RaftServerProtocol protocol;
  private final ScheduledExecutorService scheduler;
  private final VoterFailure failure;
  private final IntSupplier nodes;
  private final CompletableFuture<Return> free = new CompletableFuture<>();
  private volatile int answersOfPair;
  private volatile boolean closed;

  StaleVoterRemoval(
      VoterConfig config,
      VoterProbes peers,
      RaftServerProtocol protocol,
      ScheduledExecutorService scheduler,
      VoterFailure failure) {
    this.self = config.self();
    this.seeds = config.seeds();
    this.nodes = config.nodes();
    this.peers = peers;
    this.protocol = protocol;
    this.scheduler = scheduler;
    this.failure = failure;
  }

  /**
   * Completes when a majority of the seeds confirms that this node is not a voter, or it may stay
   * one.
   */
  CompletableFuture<Return> settled() {
    ask();
    return free;
  }

  void close() {
    closed = true;
  }

  private void ask() {
    if (closed) {
      return;
    }
    var _ =
        peers
            .ask(seeds)
            .thenAccept(this::onAnswers)
            .exceptionally(error -> {
              failure.fail(error);
              return null;
            });
  }

  private void onAnswers(SortedMap<NodeId, SortedSet<NodeId>> answers) {
    boolean counted = answers.values().stream().anyMatch(voters -> voters.contains(self));
    if (!counted && answers.size() > seeds.size() / 2) {
      free.complete(Return.JOIN);
      return;
    }
    int asked = counted && isPair(answers) ? answersOfPair + 1 : 0;
    answersOfPair = asked;
    if (asked > 2 * ASKS_OF_A_PAIR) {
      free.complete(Return.STAY);
      return;
    }
    if (counted && asked <= ASKS_OF_A_PAIR) {
      log.warn("this voter has lost its disk: it leaves the voter set and joins again");
      answers.keySet().forEach(this::leave);
    }
    var _ = scheduler.schedule(this::ask, RETRY_MILLIS, TimeUnit.MILLISECONDS);
  }

  private boolean isPair(SortedMap<NodeId, SortedSet<NodeId>> answers) {
    return nodes.getAsInt() == 2
        && seeds.size() == 1
        && answers.values().stream()
            .allMatch(voters -> voters.size() == 2 && voters.containsAll(seeds));
  }

  /** Only the leader acts on the request. Other voters refuse to forward it. */
  private void leave(NodeId voter) {
    DefaultRaftMember member =
        new DefaultRaftMember(
            MemberId.from(self.toString()), RaftMember.Type.ACTIVE, Instant.EPOCH);
    var _ =
        protocol.leave(
            MemberId.from(voter.toString()), LeaveRequest.builder().withMember(member).build());
  }
}
