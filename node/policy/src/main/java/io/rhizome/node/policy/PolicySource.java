// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The port from a follower to the voters. Calls do not block. They may fail, and a stream may stall
 * without notice. Within one {@link #follow}, nothing is reordered or duplicated.
 */
public interface PolicySource {
  /**
   * A voter's report on the voter set.
   *
   * @param voters ordered by id
   * @param current whether the sender is in contact with a majority
   * @param leadsIn the sender's Raft term if it is the leader, otherwise 0
   * @param newest sent with each heartbeat; null if the sender reports only changes, in which case
   *     a report is valid until the next
   */
  record Voting(List<NodeId> voters, boolean current, long leadsIn, @Nullable Newest newest) {
    public Voting {
      voters = List.copyOf(voters);
    }

    /** Creates the report of a voter that reports only changes. */
    public Voting(List<NodeId> voters, boolean current, long leadsIn) {
      this(voters, current, leadsIn, null);
    }
  }

  /**
   * The newest version of policy, as one voter knows it.
   *
   * @param ageNanos how long ago the voter knew that there was no newer one
   * @param nextWithinNanos the time within which the next heartbeat will arrive; 0 if it follows in
   *     a second
   */
  record Newest(long version, long ageNanos, long nextWithinNanos) {
    /** Creates the report of a voter that repeats it every second. */
    public Newest(long version, long ageNanos) {
      this(version, ageNanos, 0);
    }
  }

  /** Receives a voter's stream. Calls are serialized and must not block. */
  interface Listener {
    /** Receives the voter set, first and on every change. */
    void onVoting(Voting voting);

    /** Receives the voter's complete state. */
    void onImage(PolicyImage image);

    /** The next record. */
    void onRecord(PolicyRecord record);

    /** Receives the next record, and the {@link PolicySnapshot#digest} of the voter after it. */
    default void onRecord(PolicyRecord record, Bytes digest) {
      onRecord(record);
    }

    /** Receives the digest that the excerpt must have after all that has been sent. */
    default void onDigest(Bytes digest) {}

    /** Signals the end of the stream. */
    void onEnd(String why);
  }

  /**
   * Streams all changes after the given version from a voter.
   *
   * @return an action that cancels the stream; a few events may still follow
   */
  Runnable follow(NodeId voter, long after, Listener listener);

  /**
   * Like {@link #follow}, but the voter may send an excerpt. It changes between an excerpt and the
   * whole policy with an image, which may have the version that the follower has already.
   *
   * @param held the follower's policy
   * @param awaited a version that the voter must send at once, even if it is blank
   */
  default Runnable followExcerpt(
      NodeId voter, long after, PolicySnapshot held, long awaited, Listener listener) {
    return follow(voter, after, listener);
  }

  /** Reads one resource. Only a source that sends excerpts needs this. */
  default CompletionStage<Optional<Resource>> get(NodeId voter, ResourceKey key) {
    return CompletableFuture.failedFuture(new UnsupportedOperationException());
  }

  /** Returns the verifier of what the voters send. */
  default PolicyVerifier verifier() {
    return PolicyVerifier.NONE;
  }

  /** Returns the time to allow for an exchange with a voter that may take {@code onLan} there. */
  default Duration allow(NodeId voter, Duration onLan) {
    return onLan;
  }

  /**
   * Sends a proposal to a voter. Fails with {@link PolicyException}, or with an IOException if the
   * voter does not answer. That is a {@link java.net.ConnectException} if the voter cannot have
   * taken the proposal.
   */
  CompletionStage<Long> propose(NodeId voter, Proposal proposal);
}
