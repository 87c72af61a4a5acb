// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.VotingPolicyStore;
import io.rhizome.node.policy.follower.FollowerPolicyStore;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Holds a node's follower, which all readers see, and its voter while one is open. Thread-safe. */
final class PolicyStores implements AutoCloseable {
  private final FollowerPolicyStore follower;
  private volatile @Nullable VotingPolicyStore voter;
  private volatile String voterEpoch = "";
  private boolean closed;

  PolicyStores(FollowerPolicyStore follower) {
    this.follower = follower;
  }

  FollowerPolicyStore follower() {
    return follower;
  }

  /** The open voter; null if there is none, or these stores are closed. */
  @Nullable VotingPolicyStore voter() {
    return voter;
  }

  /** Returns the epoch label of the most recently opened voter. */
  String voterEpoch() {
    return voterEpoch;
  }

  /** Takes ownership of a newly opened voter, or closes it if this object is closed. */
  synchronized void add(VotingPolicyStore opened, String epoch) {
    if (closed) {
      opened.close();
      return;
    }
    voterEpoch = epoch;
    voter = opened;
  }

  /** Saves the newest policy of either store, and lets the follower go on with these voters. */
  CompletionStage<Void> leaveVoter(List<NodeId> voters) {
    VotingPolicyStore open = voter;
    return follower.restart(
        voters, shown -> open == null ? shown : follower.newestValid(shown, open.image()));
  }

  /** Closes the voter, if one is open. Blocks on disk. */
  void closeVoter() {
    VotingPolicyStore open;
    synchronized (this) {
      open = voter;
      voter = null;
    }
    if (open != null) {
      open.close();
    }
  }

  @Override
  public void close() {
    synchronized (this) {
      closed = true;
    }
    closeVoter();
    follower.close();
  }
}
