// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import io.rhizome.gossip.NodeId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Policy as a node's features and clients see it. Thread-safe.
 *
 * <ul>
 *   <li>It is empty or complete, so a version above 0 may be acted on. The replica hides the states
 *       that it replays. This class also hides a saved copy that is older than what the node is
 *       known to have seen.
 *   <li>A write is acknowledged once all watchers have processed it, so the next request at this
 *       node meets the change.
 *   <li>A write that fails for lack of voters is explained by {@link WriteErrors}.
 * </ul>
 */
public final class NodePolicyStore implements PolicyStore {
  /**
   * How long a committed change may take to come back to this node, which may be on a thin link.
   */
  static final long SHOWN_SECONDS = 60;

  private final PolicyStore replica;
  private final long leastVersion;
  private final WriteErrors errors;
  private final ScheduledExecutorService scheduler;
  private final PolicyWatchers watchers = new PolicyWatchers(this::image);
  private final Runnable stop;

  /**
   * Starts watching a replica, which the caller closes.
   *
   * @param leastVersion a version that this node is known to have reached
   * @param names gives the name of a node
   * @param nanoTime the monotonic clock
   */
  public NodePolicyStore(
      PolicyStore replica,
      long leastVersion,
      Function<NodeId, Optional<String>> names,
      ScheduledExecutorService scheduler,
      LongSupplier nanoTime) {
    this.replica = replica;
    this.leastVersion = leastVersion;
    this.errors = new WriteErrors(names, nanoTime);
    this.scheduler = scheduler;
    this.stop =
        replica.watch(replica.snapshot().version(), PolicyWatcher.onChange(watchers::onChange));
  }

  @Override
  public CompletionStage<Long> propose(Proposal proposal) {
    return replica
        .propose(proposal)
        .exceptionallyCompose(
            failure -> CompletableFuture.failedFuture(errors.explain(failure, replica.status())))
        .thenCompose(this::shown);
  }

  private CompletionStage<Long> shown(long version) {
    CompletableFuture<Void> delivered = watchers.delivered(version);
    if (!delivered.isDone()) {
      ScheduledFuture<?> limit =
          scheduler.schedule(
              () -> delivered.completeExceptionally(notShown(version)),
              SHOWN_SECONDS,
              TimeUnit.SECONDS);
      var _ = delivered.whenComplete((done, failure) -> limit.cancel(false));
    }
    return delivered.thenApply(done -> version);
  }

  private static PolicyException notShown(long version) {
    return new PolicyException(
        PolicyException.Code.UNKNOWN,
        "the change is committed as version %d, but has not reached this node in %d s; `rhizome policy status` shows which nodes have it"
            .formatted(version, SHOWN_SECONDS));
  }

  @Override
  public PolicyImage image() {
    PolicyImage image = replica.image();
    return image.snapshot().version() < leastVersion ? PolicyImage.EMPTY : image;
  }

  @Override
  public Runnable watch(long after, PolicyWatcher watcher) {
    return watchers.add(after, watcher);
  }

  @Override
  public CompletionStage<PolicyImage> whole() {
    PolicyImage own = image();
    return own.snapshot().isExcerpt() ? replica.whole() : CompletableFuture.completedFuture(own);
  }

  @Override
  public CompletionStage<PolicySnapshot> snapshotWith(ResourceKey key) {
    PolicySnapshot own = snapshot();
    return own.isExcerpt() ? replica.snapshotWith(key) : CompletableFuture.completedFuture(own);
  }

  @Override
  public PolicyStatus status() {
    return replica.status();
  }

  @Override
  public void close() {
    stop.run();
  }
}
