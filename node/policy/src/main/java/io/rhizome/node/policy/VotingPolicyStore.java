// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.PolicySource.Voting;
import java.util.concurrent.CompletionStage;

/**
 * A node's Raft replica of policy, which only its {@code FollowerPolicyStore} reads. Thread-safe;
 * only {@link #close} blocks.
 */
public interface VotingPolicyStore extends PolicyStore {
  /** Completes when this node has its vote and has applied what it knows to be committed. */
  CompletionStage<Void> ready();

  /**
   * Returns whether the store shows all that it showed before it was last closed or killed. That
   * needs no other voter, so it becomes true unless the voter {@linkplain #hasStopped stops}.
   */
  boolean hasReplayed();

  /**
   * Returns whether the directory was empty at start, so that it may be deleted if the join fails.
   */
  boolean beganAfresh();

  /** Returns whether the voter has failed, such as on a full disk. It may run again later. */
  boolean hasStopped();

  /**
   * Removes a voter. The leader refuses unless it finds that voter dead or needless itself.
   *
   * @return completes when the change is committed; may be retried after a failure
   */
  CompletionStage<Void> remove(NodeId dead);

  /**
   * Commits an initial image. Requires a newly bootstrapped single voter without writes.
   *
   * @return completes on commit; may be retried after a {@link PolicyException}
   */
  CompletionStage<Void> begin(PolicyImage image);

  /**
   * Returns whether a report is authoritative: its sender leads, is in contact with a majority, and
   * is at least in the term of this node's configuration. Other voters may not know of this one
   * yet.
   */
  boolean isDecided(Voting voting);

  /**
   * Prepares a stop: this voter passes on the lead if it has it, and stands for no more elections.
   * It keeps voting. Completes within a few seconds, whether or not another voter leads by then.
   */
  CompletionStage<Void> handOver();

  /**
   * Stops participating permanently. Close the store afterwards.
   *
   * @return the state after applying the whole local log, including uncommitted entries
   */
  CompletionStage<PolicyImage> retire();
}
