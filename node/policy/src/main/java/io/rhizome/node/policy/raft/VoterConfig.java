// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyVerifier;
import io.rhizome.node.policy.raft.disk.LogSpace;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SortedSet;
import java.util.function.BiConsumer;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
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
 * @param copy saves the voters and a state outside the log, before that state is shown; may block
 * @param nodes counts the enrolled nodes that may vote
 * @param reserve gives the log room on a full disk
 * @param verification checks the log and the snapshots of a protected mesh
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
    BiConsumer<List<NodeId>, PolicyImage> copy,
    IntSupplier nodes,
    LogSpace.Reserve reserve,
    Verification verification) {

  /**
   * How a voter verifies policy.
   *
   * @param trusted gives the newest state that the node has acted on
   */
  public record Verification(PolicyVerifier verifier, Supplier<PolicyImage> trusted) {
    public static final Verification NONE =
        new Verification(PolicyVerifier.NONE, () -> PolicyImage.EMPTY);
  }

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
        (voters, image) -> {},
        () -> Integer.MAX_VALUE,
        LogSpace.Reserve.NONE,
        Verification.NONE);
  }

  /** Returns a copy with a cipher. {@link SealedLog#seal} must have sealed an existing log. */
  public VoterConfig sealedBy(@Nullable LogCipher other) {
    return copyWith(other, copy, nodes, reserve, verification);
  }

  /** Returns these settings with what a voter needs to get over a damaged log or a full disk. */
  public VoterConfig backedBy(
      BiConsumer<List<NodeId>, PolicyImage> copies, IntSupplier enrolled, LogSpace.Reserve held) {
    return copyWith(cipher, copies, enrolled, held, verification);
  }

  /** Returns these settings for a voter that verifies policy. */
  public VoterConfig verifiedBy(PolicyVerifier verifier, Supplier<PolicyImage> trusted) {
    return copyWith(cipher, copy, nodes, reserve, new Verification(verifier, trusted));
  }

  private VoterConfig copyWith(
      @Nullable LogCipher logCipher,
      BiConsumer<List<NodeId>, PolicyImage> copies,
      IntSupplier enrolled,
      LogSpace.Reserve held,
      Verification checks) {
    return new VoterConfig(
        directory, self, seeds, election, heartbeat, call, propose, mayVote, dead, logCipher,
        copies, enrolled, held, checks);
  }

  LogSpace room() {
    return new LogSpace(directory, reserve);
  }
}
