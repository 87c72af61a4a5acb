// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.swarm;

import io.rhizome.it.OperatorKey;
import io.rhizome.it.PublicPortClient;
import io.rhizome.v1.LoadModelProgress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A load on one node, whose progress a thread reads. Thread-safe. */
final class WatchedLoad {
  private static final Duration LIMIT = Duration.ofMinutes(4);

  private final long beganAt = System.nanoTime();
  private final CompletableFuture<Long> storedAt = new CompletableFuture<>();
  private final CompletableFuture<Long> readyAt = new CompletableFuture<>();
  private volatile double share;

  private WatchedLoad() {}

  static WatchedLoad begin(OperatorKey operator, PublicPortClient node, String model) {
    WatchedLoad load = new WatchedLoad();
    new Thread(() -> load.follow(operator, node, model), "watched-load").start();
    return load;
  }

  private void follow(OperatorKey operator, PublicPortClient node, String model) {
    try {
      operator.load(node, model, LIMIT).forEachRemaining(this::onStep);
      readyAt.complete(System.nanoTime());
    } catch (RuntimeException e) {
      storedAt.completeExceptionally(e);
      readyAt.completeExceptionally(e);
    }
  }

  private void onStep(LoadModelProgress step) {
    share = (double) step.getBytesDone() / step.getBytesTotal();
    if (!step.getStage().equals("FETCHING")) {
      storedAt.complete(System.nanoTime());
    }
  }

  /** The share of the model that the node has. Throws if the load has failed. */
  double share() {
    return readyAt.isDone() && awaitStored() > 0 ? 1 : share;
  }

  /** Waits until the files are verified and on disk, and returns the seconds that this took. */
  double awaitStored() {
    return (storedAt.join() - beganAt) / 1e9;
  }

  /** Waits until all nodes serve the model. Returns the longest {@link #awaitStored}. */
  static double awaitAll(List<WatchedLoad> loads) {
    loads.forEach(load -> load.readyAt.join());
    return loads.stream().mapToDouble(WatchedLoad::awaitStored).max().orElseThrow();
  }
}
