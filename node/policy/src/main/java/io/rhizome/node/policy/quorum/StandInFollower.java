// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySource;
import io.rhizome.node.policy.PolicyWatcher;
import io.rhizome.node.policy.VotingPolicyStore;
import io.rhizome.node.policy.follower.FollowerPolicyStore;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Keeps policy current on a node whose voter has stopped, such as on a full disk. It follows the
 * other voters in memory until the voter runs again. Otherwise the node would take revoked keys for
 * as long as the fault lasts. Thread-safe.
 */
final class StandInFollower {
  private final NodeId self;
  private final PolicySource source;
  private final ScheduledExecutorService thread;
  private final LongSupplier elapsedNanos;
  private final Supplier<RandomGenerator> randoms;
  private @Nullable Following following;

  private record Following(VotingPolicyStore voter, FollowerPolicyStore follower) {}

  StandInFollower(
      NodeId self,
      PolicySource source,
      ScheduledExecutorService thread,
      LongSupplier elapsedNanos,
      Supplier<RandomGenerator> randoms) {
    this.self = self;
    this.source = source;
    this.thread = thread;
    this.elapsedNanos = elapsedNanos;
    this.randoms = randoms;
  }

  /**
   * Starts or stops following, to suit the open voter, which is null if there is none.
   *
   * @param trusted the policy that the node acts on. An older state of the voter is not verified.
   */
  synchronized void tick(@Nullable VotingPolicyStore voter, PolicyImage trusted) {
    VotingPolicyStore stopped = voter != null && voter.hasStopped() ? voter : null;
    if (following != null && following.voter() != stopped) {
      following.voter().takeAgeFrom(null);
      following.follower().close();
      following = null;
    }
    if (following == null && stopped != null) {
      following = new Following(stopped, follow(stopped, trusted));
    }
  }

  /** Stops following. Call it after the voter has closed, and before the thread ends. */
  void close() {
    tick(null, PolicyImage.EMPTY);
  }

  private FollowerPolicyStore follow(VotingPolicyStore voter, PolicyImage trusted) {
    List<NodeId> others = voter.status().voters().stream().filter(id -> !id.equals(self)).toList();
    FollowerPolicyStore follower =
        FollowerPolicyStore.inMemory(
            source,
            others,
            PolicyStores.newer(trusted, voter.image()),
            thread,
            elapsedNanos,
            randoms.get());
    var unused =
        PolicyWatcher.ofKinds(follower, kind -> true, policy -> voter.show(follower.image()));
    voter.takeAgeFrom(follower);
    return follower;
  }
}
