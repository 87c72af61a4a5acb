// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.PolicyVersionWaiter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks whether a node that starts may act on its policy. A node that has joined a mesh, or has no
 * complete copy, awaits one from a voter. A voter awaits the replay of its own log, which may be
 * ahead of its copy. Any other node awaits nothing, and so serves while no voter is in reach.
 * Thread-safe.
 */
public final class PolicyReadiness {
  private static final Logger log = LoggerFactory.getLogger(PolicyReadiness.class);

  private final CompletableFuture<Void> arrived;
  private volatile boolean late;

  /**
   * Starts watching the store. Watchers that were added earlier see each version first.
   *
   * @param leastVersion a version that this node is known to have reached; 0 while a mesh is
   *     founded
   * @param replayed completes once the store shows what this node's disk holds
   */
  public PolicyReadiness(PolicyStore store, long leastVersion, CompletionStage<Void> replayed) {
    CompletableFuture<Void> complete = new CompletableFuture<>();
    arrived = CompletableFuture.allOf(complete, replayed.toCompletableFuture());
    if (leastVersion == 0) {
      complete.complete(null);
    } else {
      onArrival(store.watch(leastVersion - 1, new PolicyVersionWaiter(leastVersion, complete)));
    }
  }

  /** True while the node can neither check a client's key nor follow a Route. */
  public boolean isAwaited() {
    return !arrived.isDone();
  }

  /** Runs an action once the policy has arrived. The action must not block. */
  public void onArrival(Runnable action) {
    var _ = arrived.thenRun(action);
  }

  /** Blocks until the policy has arrived. After {@code limit}, its lack becomes a problem. */
  public void await(Duration limit) throws InterruptedException {
    CountDownLatch done = new CountDownLatch(1);
    onArrival(done::countDown);
    if (!done.await(limit.toNanos(), TimeUnit.NANOSECONDS)) {
      late = true;
      problems().forEach(problem -> log.warn("{}", problem.text()));
      onArrival(() -> log.info("the mesh's policy has arrived, so this node serves clients"));
    }
  }

  /** The problem of a node that has started without its policy, while that lasts. */
  public List<Problem> problems() {
    return late && isAwaited()
        ? List.of(
            ProblemKind.POLICY_INCOMPLETE.ofThisNode(
                "no voter has sent the mesh's policy yet, or only a part, so this node refuses clients",
                "if that lasts, check that it can reach the mesh port of a voter, and that `rhizome policy status` shows a majority; if no voter has a policy, see `rhizome policy recover --help`"))
        : List.of();
  }
}
