// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.identity.enrollment;

import io.rhizome.node.policy.PolicyStore;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the first policy of a node that has joined a mesh, or has lost its copy. Voters send old
 * versions one by one, so the policy has arrived only at the version of the node's enrollments. A
 * node that starts with a copy awaits nothing, and so serves while no voter is in reach.
 * Thread-safe.
 */
public final class FirstPolicy {
  private static final Logger log = LoggerFactory.getLogger(FirstPolicy.class);

  private final CompletableFuture<Void> arrived = new CompletableFuture<>();

  /**
   * Starts watching the store. Watchers that were added earlier see each version first.
   *
   * @param enrolledVersion the policy version of the saved enrollments; 0 while a mesh is founded
   */
  public FirstPolicy(PolicyStore store, long enrolledVersion) {
    if (enrolledVersion == 0 || store.snapshot().version() > 0) {
      arrived.complete(null);
    } else {
      onArrival(
          store.watch(enrolledVersion - 1, new PolicyVersionWaiter(enrolledVersion, arrived)));
    }
  }

  /** True while the node can neither check a client's key nor follow a Route. */
  public boolean isAwaited() {
    return !arrived.isDone();
  }

  /** Runs an action once the policy has arrived. The action must not block. */
  public void onArrival(Runnable action) {
    var unused = arrived.thenRun(action);
  }

  /** Blocks until the policy has arrived, or logs a warning after {@code limit}. */
  public void await(Duration limit) throws InterruptedException {
    CountDownLatch done = new CountDownLatch(1);
    onArrival(done::countDown);
    if (!done.await(limit.toNanos(), TimeUnit.NANOSECONDS)) {
      log.warn(
          "no voter has sent the mesh's policy yet, so this node refuses clients; if that lasts,"
              + " check that it can reach the mesh port of a voter");
      onArrival(() -> log.info("the mesh's policy has arrived, so this node serves clients"));
    }
  }
}
