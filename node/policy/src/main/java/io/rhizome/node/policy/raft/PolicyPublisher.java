// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.rhizome.node.policy.CatchUp;
import io.rhizome.node.policy.PolicyFeed;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.raft.guards.RaftDispatcher;
import io.rhizome.node.policy.raft.guards.RaftInterceptor;
import io.rhizome.node.policy.raft.guards.RaftRpc;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;

/** Publishes the applied states once the voter has caught up; see {@link CatchUp}. Thread-safe. */
final class PolicyPublisher implements RaftInterceptor {
  private final PolicyFeed applied;
  private final PolicyFeed shown;
  private final LongConsumer showing;
  private final AtomicLong leaderCommit = new AtomicLong();
  private final CatchUp catchUp = new CatchUp();

  /**
   * Connects two feeds.
   *
   * @param showing receives the index of each state before it is shown
   */
  PolicyPublisher(PolicyFeed applied, PolicyFeed shown, LongConsumer showing) {
    this.applied = applied;
    this.shown = shown;
    this.showing = showing;
  }

  @Override
  public void install(RaftDispatcher dispatcher) {
    dispatcher.onReceive(
        RaftRpc.APPEND,
        (request, next) -> {
          leaderCommit.accumulateAndGet(request.commitIndex(), Math::max);
          return next.apply(request);
        });
  }

  /** Makes the state that an earlier run showed last the first that this run shows. */
  synchronized void resumeAt(long index) {
    var _ = catchUp.mayShow(0, index);
  }

  /** Call after each entry of any kind, because the commit index need not be that of a proposal. */
  void onApplied(long index, long commitIndex) {
    PolicyImage image = applied.image();
    synchronized (this) {
      if (!catchUp.mayShow(index, Math.max(commitIndex, leaderCommit.get()))
          || image.snapshot().version() <= shown.image().snapshot().version()) {
        return;
      }
      showing.accept(index);
    }
    shown.publish(image);
  }
}
