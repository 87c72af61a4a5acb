// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.follower;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicySource;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.PolicyVersionWaiter;
import io.rhizome.node.policy.ResourceKey;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Fetches what an excerpt lacks. The whole policy is followed in memory while readers ask for it,
 * so a series of commands downloads it once, and a slow download outlasts the call that began it.
 * Confined to the follower's thread, except for {@link #whole}.
 */
final class FullPolicyFetcher {
  /** Ends before the 10 s that a command waits, so that its user learns the reason. */
  private static final long WAIT_SECONDS = 7;

  private static final long KEPT_MINUTES = 10;

  private final PolicySource source;
  private final Function<List<NodeId>, FollowerPolicyStore> opener;
  private final ScheduledExecutorService thread;
  private @Nullable Kept kept;
  private boolean closed;

  private record Kept(FollowerPolicyStore store, ScheduledFuture<?> expiry) {}

  FullPolicyFetcher(
      PolicySource source,
      Function<List<NodeId>, FollowerPolicyStore> opener,
      ScheduledExecutorService thread) {
    this.source = source;
    this.opener = opener;
    this.thread = thread;
  }

  /** Returns the whole policy once it has reached a version. */
  CompletionStage<PolicyImage> whole(List<NodeId> voters, long version) {
    return CompletableFuture.completedFuture(voters)
        .thenComposeAsync(known -> closed ? noVoter() : await(keep(known), version), thread);
  }

  private FollowerPolicyStore keep(List<NodeId> voters) {
    FollowerPolicyStore store;
    if (kept == null) {
      store = opener.apply(voters);
    } else {
      kept.expiry().cancel(false);
      store = kept.store();
      if (!store.status().voters().containsAll(voters)) {
        store.onNewVoters(voters);
      }
    }
    kept = new Kept(store, thread.schedule(this::drop, KEPT_MINUTES, TimeUnit.MINUTES));
    return store;
  }

  private CompletionStage<PolicyImage> await(PolicyStore store, long version) {
    CompletableFuture<Void> reached = new CompletableFuture<>();
    Runnable stop = store.watch(version - 1, new PolicyVersionWaiter(version, reached));
    ScheduledFuture<?> limit =
        thread.schedule(
            () ->
                reached.completeExceptionally(
                    unavailable(
                        "the voters have not sent the rest in %d s; the download goes on"
                            .formatted(WAIT_SECONDS))),
            WAIT_SECONDS,
            TimeUnit.SECONDS);
    return reached
        .whenComplete((done, failure) -> {
          stop.run();
          limit.cancel(false);
        })
        .thenApply(done -> store.image());
  }

  /**
   * Adds one resource to an excerpt, as the followed voter has it, which is null if there is none.
   */
  CompletionStage<PolicySnapshot> add(
      PolicySnapshot excerpt, ResourceKey key, @Nullable NodeId voter) {
    if (voter == null) {
      return noVoter();
    }
    return source
        .get(voter, key)
        .thenApply(found -> excerpt.with(key, found.orElse(null)))
        .exceptionallyCompose(failure -> noVoter());
  }

  private static <T> CompletionStage<T> noVoter() {
    return CompletableFuture.failedFuture(unavailable("no voter answers"));
  }

  private static PolicyException unavailable(String why) {
    return new PolicyException(
        PolicyException.Code.NO_QUORUM,
        "this node is at a leaf, so it holds policy without join tokens, other nodes' certificates and other leaves' enrollments, and "
            + why
            + "; try again, or use a node of the head office");
  }

  private void drop() {
    if (kept != null) {
      kept.expiry().cancel(false);
      kept.store().stop();
      kept = null;
    }
  }

  void close() {
    closed = true;
    drop();
  }
}
