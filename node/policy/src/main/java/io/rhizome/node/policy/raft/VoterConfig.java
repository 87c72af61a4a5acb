// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.PolicyVerifier;
import io.rhizome.node.policy.raft.disk.LogSpace;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SortedSet;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a voter.
 *
 * @param directory its own directory, on a real disk
 * @param seeds the voters to join; empty to bootstrap or to use the stored configuration
 * @param election the minimum election time-out; several round trips or more
 * @param heartbeat the leader's heartbeat interval; at most a quarter of {@code election}, because
 *     an idle leader doubles it
 * @param call the time-out of an RPC to another voter
 * @param propose how long a proposal is retried
 * @param mayVote tests for nodes that may join
 * @param dead tests for voters that this node has seen dead for long, or no longer needs
 * @param cipher encrypts the log and its snapshot; null to store them plain
 * @param nodes counts the enrolled nodes that may vote
 * @param reserve gives the log room on a full disk
 * @param verifier checks the entries of the log of a protected mesh
 */
public record VoterConfig(
    Path directory,
    NodeId self,
    SortedSet<NodeId> seeds,
    Duration election,
    Duration heartbeat,
    Duration call,
    Duration propose,
    Predicate<NodeId> mayVote,
    Predicate<NodeId> dead,
    @Nullable LogCipher cipher,
    IntSupplier nodes,
    LogSpace.Reserve reserve,
    PolicyVerifier verifier) {

  /** The time-outs for voters whose round trips are short. */
  public static VoterConfig of(
      Path directory,
      NodeId self,
      SortedSet<NodeId> seeds,
      Predicate<NodeId> mayVote,
      Predicate<NodeId> dead) {
    return new VoterConfig(
        directory,
        self,
        seeds,
        Duration.ofSeconds(1),
        Duration.ofMillis(250),
        Duration.ofMillis(1500),
        Duration.ofSeconds(30),
        mayVote,
        dead,
        null,
        () -> Integer.MAX_VALUE,
        LogSpace.Reserve.NONE,
        PolicyVerifier.NONE);
  }

  /** Returns a copy with a cipher. {@link SealedLog#seal} must have sealed an existing log. */
  public VoterConfig sealedBy(@Nullable LogCipher other) {
    return copyWith(other, nodes, reserve, verifier);
  }

  /** Returns these settings with what a voter needs to get over a damaged log or a full disk. */
  public VoterConfig backedBy(IntSupplier enrolled, LogSpace.Reserve held) {
    return copyWith(cipher, enrolled, held, verifier);
  }

  /** Returns these settings for a voter that verifies policy. */
  public VoterConfig verifiedBy(PolicyVerifier checks) {
    return copyWith(cipher, nodes, reserve, checks);
  }

  private VoterConfig copyWith(
      @Nullable LogCipher logCipher,
      IntSupplier enrolled,
      LogSpace.Reserve held,
      PolicyVerifier checks) {
    return new VoterConfig(
        directory, self, seeds, election, heartbeat, call, propose, mayVote, dead, logCipher,
        enrolled, held, checks);
  }

  LogSpace room() {
    return new LogSpace(directory, reserve);
  }
}
