// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.WorkerThread;
import io.rhizome.node.models.loading.LoadTracker;
import io.rhizome.node.models.support.LoadProgress;
import io.rhizome.node.models.support.ModelException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * The models that are on their way into Ollama, each on a thread of its own. Callers that ask for
 * the same model share its work. Thread-safe; only {@link #close} blocks.
 */
final class Arrivals implements AutoCloseable {
  private static final int MAX_ARRIVALS = 16;
  private static final int MAX_WATCHERS = 64;

  private final NodeRuntime runtime;
  private final BiFunction<String, Consumer<LoadProgress>, LoadTracker.Step> tracker;
  private final Map<String, Arrival> running = new HashMap<>();
  private boolean closed;

  /** Brings a model. An interrupt ends it. */
  interface Work {
    void run(Consumer<LoadProgress> progress) throws ModelException, InterruptedException;
  }

  private record Watcher(Consumer<LoadProgress> progress, CompletableFuture<Void> done) {}

  private record Arrival(WorkerThread thread, List<Watcher> watchers) {}

  /** Creates the table. The {@code tracker} shows each arrival to operators. */
  Arrivals(
      NodeRuntime runtime, BiFunction<String, Consumer<LoadProgress>, LoadTracker.Step> tracker) {
    this.runtime = runtime;
    this.tracker = tracker;
  }

  /** Starts or joins the arrival of a model. It stops once all its futures are cancelled. */
  synchronized CompletableFuture<Void> await(
      String model, Work work, Consumer<LoadProgress> progress) {
    Arrival known = running.get(model);
    boolean full =
        known == null ? running.size() >= MAX_ARRIVALS : known.watchers().size() >= MAX_WATCHERS;
    if (closed || full) {
      return CompletableFuture.failedFuture(
          new ModelException(
              ModelException.Code.UNAVAILABLE,
              closed
                  ? "the node is stopping"
                  : "too many copies wait at this node; try again later"));
    }
    Watcher watcher = new Watcher(progress, new CompletableFuture<>());
    List<Watcher> watchers = known == null ? new CopyOnWriteArrayList<>() : known.watchers();
    watchers.add(watcher);
    if (known == null) {
      WorkerThread thread = runtime.worker("ollama-copy", () -> run(model, work, watchers));
      running.put(model, new Arrival(thread, watchers));
      runtime.atNormalPriority(thread::start);
    }
    var _ = watcher.done().whenComplete((done, failure) -> leave(model, watcher));
    return watcher.done();
  }

  /** Stops the arrival of a model for all its callers. Returns false if there is none. */
  boolean cancel(String model) {
    Arrival arrival;
    synchronized (this) {
      arrival = running.get(model);
    }
    if (arrival == null) {
      return false;
    }
    ModelException cancelled =
        new ModelException(
            ModelException.Code.UNAVAILABLE,
            "an operator cancelled the download of '%s'; repeat it to continue".formatted(model));
    arrival.watchers().forEach(watcher -> watcher.done().completeExceptionally(cancelled));
    return true;
  }

  private synchronized void leave(String model, Watcher watcher) {
    Arrival arrival = running.get(model);
    if (arrival != null && arrival.watchers().remove(watcher) && arrival.watchers().isEmpty()) {
      running.remove(model);
      arrival.thread().interrupt();
    }
  }

  private void run(String model, Work work, List<Watcher> watchers) {
    Exception failure = null;
    try (LoadTracker.Step step =
        tracker.apply(model, now -> watchers.forEach(watcher -> watcher.progress().accept(now)))) {
      work.run(step);
    } catch (InterruptedException e) {
      failure =
          new ModelException(
              ModelException.Code.UNAVAILABLE,
              "the copy was stopped; repeat it, and it continues where it stopped");
    } catch (ModelException | RuntimeException e) {
      failure = e;
    }
    forget(model, watchers);
    for (Watcher watcher : watchers) {
      if (failure == null) {
        watcher.done().complete(null);
      } else {
        watcher.done().completeExceptionally(failure);
      }
    }
  }

  private synchronized void forget(String model, List<Watcher> watchers) {
    running.computeIfPresent(model, (name, now) -> now.watchers().equals(watchers) ? null : now);
  }

  /** Stops all arrivals, and refuses new ones. */
  synchronized List<WorkerThread> stop() {
    closed = true;
    List<WorkerThread> threads = running.values().stream().map(Arrival::thread).toList();
    threads.forEach(WorkerThread::interrupt);
    return threads;
  }

  @Override
  public void close() {
    stop().forEach(WorkerThread::awaitEnd);
  }
}
