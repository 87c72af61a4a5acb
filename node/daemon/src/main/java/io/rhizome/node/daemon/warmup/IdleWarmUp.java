// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.warmup;

import io.rhizome.gossip.Residency;
import io.rhizome.node.base.runtime.WorkerThread;
import io.rhizome.node.executor.Executor;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Prompts;
import io.rhizome.node.executor.Requester;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.models.store.ReadyModel;
import io.rhizome.node.models.store.ReadyModels;
import io.rhizome.scheduler.Priority;
import io.rhizome.store.Manifest;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warms up the routes of a node's loaded models while no client needs the node.
 *
 * <p>Java optimizes a method after some thousand calls, which takes a quiet node days. So each
 * route gets that many requests at the stand-ins, once in the life of the process. The executor's
 * own code runs only with a real model, which is called directly, past all counters. Only models of
 * texts and tables are taken up, because their requests can be shorter than a cold route. A thread
 * exists only while there is work. Thread-safe.
 */
public final class IdleWarmUp implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(IdleWarmUp.class);

  /** Java's first compiler takes a method after 200 calls, and needs little time for that. */
  static final int FIRST_REQUESTS = 600;

  /** The optimizing compiler takes a method after 5,000 calls, or later if it is busy. */
  static final int REQUESTS = 20_000;

  static final int MODEL_CALLS = 600;

  /** A model that is too slow for all its calls in this time gains little by faster code. */
  private static final long MODEL_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** The first requests wait this long after a client's. */
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** The others wait longer: the optimizing compiler keeps a core busy, and cannot be paused. */
  private static final long LONG_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A warm-up ends after this time. If it has not had its turn by then, clients did its work. */
  static final long MAX_NANOS = TimeUnit.MINUTES.toNanos(5);

  /** The other backends only stand in for models, or run in a process of their own. */
  private static final Set<String> BACKENDS = Set.of("onnx", "pytorch");

  private final ReadyModels models;
  private final Executor executor;
  private final Port port;
  private final Set<Route> warmRoutes = EnumSet.noneOf(Route.class);

  /** The kinds of the models that were taken up. Models of one kind run the same code. */
  private final Set<String> kinds = new HashSet<>();

  private final Queue<ReadyModel> waiting = new ArrayDeque<>();
  private boolean running;
  private volatile boolean closed;
  private long seenRequests;

  /** The last time at which the node was seen at work. */
  private long busyNanos;

  private long endNanos;

  /** The warm-up's access to its node. */
  public interface Port {
    /** Runs a task on a thread of its own. */
    void start(WorkerThread.Work work);

    /** Starts the stand-ins. Blocks. */
    StandIns openStandIns() throws IOException, InterruptedException;

    /** Returns whether the node has work now, such as a request, a job or a runtime's trial. */
    boolean isBusy();

    /** The number of requests that have ended at the node. */
    long endedRequests();

    long nanos();

    void pause(long nanos) throws InterruptedException;
  }

  /** The stand-in nodes with their client. */
  public interface StandIns extends Closeable {
    void send(Route route, int number) throws IOException;
  }

  public IdleWarmUp(ReadyModels models, Executor executor, Port port) {
    this.models = models;
    this.executor = executor;
    this.port = port;
  }

  /** Takes up the models of new kinds. Call it when the loaded models may have changed. */
  public synchronized void onModelsChanged() {
    for (Residency held : models.resident()) {
      models
          .ready(held.model(), held.version())
          .filter(model -> BACKENDS.contains(model.manifest().engine()))
          .filter(model -> !SampleInputs.kindOf(model.manifest()).isEmpty())
          .filter(model -> kinds.add(kindOf(model.manifest())))
          .ifPresent(waiting::add);
    }
    if (!waiting.isEmpty() && !running && !closed) {
      running = true;
      port.start(this::run);
    }
  }

  private static String kindOf(Manifest model) {
    return model.engine() + " " + Route.of(model) + " " + SampleInputs.kindOf(model);
  }

  private synchronized List<ReadyModel> takeWaiting() {
    List<ReadyModel> taken = closed ? List.of() : List.copyOf(waiting);
    waiting.clear();
    running = !taken.isEmpty();
    return taken;
  }

  private void run() throws InterruptedException {
    for (List<ReadyModel> next = takeWaiting(); !next.isEmpty(); next = takeWaiting()) {
      busyNanos = port.nanos();
      endNanos = busyNanos + MAX_NANOS;
      try {
        warm(next);
      } catch (IOException | RuntimeException e) {
        log.debug("the warm-up in idle time has ended early: {}", e.toString());
      }
    }
  }

  private void warm(List<ReadyModel> loaded) throws IOException, InterruptedException {
    List<Route> routes =
        loaded.stream().map(model -> Route.of(model.manifest())).filter(warmRoutes::add).toList();
    if (routes.isEmpty()) {
      callModels(loaded);
      return;
    }
    long begunNanos = port.nanos();
    try (StandIns standIns = port.openStandIns()) {
      for (int number = 0;
          number < REQUESTS && awaitIdle(number <= FIRST_REQUESTS ? PAUSE_NANOS : LONG_PAUSE_NANOS);
          number++) {
        for (Route route : routes) {
          standIns.send(route, number);
        }
        if (number == FIRST_REQUESTS) {
          callModels(loaded);
        }
      }
    }
    log.debug("warmed up the routes {} in {} ms", routes, (port.nanos() - begunNanos) / 1_000_000);
  }

  private void callModels(List<ReadyModel> loaded) throws InterruptedException {
    for (ReadyModel model : loaded) {
      List<Tensor> inputs = SampleInputs.of(model.manifest());
      long spentNanos = 0;
      boolean answers = true;
      for (int i = 0;
          answers && i < MODEL_CALLS && spentNanos < MODEL_NANOS && awaitIdle(PAUSE_NANOS);
          i++) {
        long sentNanos = port.nanos();
        answers = call(model, inputs);
        spentNanos += port.nanos() - sentNanos;
      }
    }
  }

  /** Returns whether the model has answered. It may be gone, or refuse the inputs. */
  private boolean call(ReadyModel model, List<Tensor> inputs) throws InterruptedException {
    BlockingQueue<Boolean> outcome = new ArrayBlockingQueue<>(1);
    Executor.Inference request =
        new Executor.Inference(
            model.id(),
            inputs,
            List.of(),
            port.nanos() + MODEL_NANOS,
            Map.of(),
            new Requester(Priority.BATCH.level(), ""),
            0,
            Prompts.Choice.DEFAULT);
    var unusedBatch = executor.batch(request);
    var unusedParts = executor.parts(request);
    var _ =
        executor.infer(
            request,
            new Executor.Responses() {
              @Override
              public void onResponse(List<Tensor> outputs) {}

              @Override
              public void onCompleted() {
                outcome.add(true);
              }

              @Override
              public void onFailed(InferenceException failure) {
                outcome.add(false);
              }
            });
    return outcome.take();
  }

  /** Waits until no client has needed the node that long. Returns false if it is time to end. */
  private boolean awaitIdle(long idleNanos) throws InterruptedException {
    while (!closed && port.nanos() - endNanos < 0) {
      long ended = port.endedRequests();
      if (ended != seenRequests || port.isBusy()) {
        seenRequests = ended;
        busyNanos = port.nanos();
      }
      long leftNanos = busyNanos + idleNanos - port.nanos();
      if (leftNanos <= 0) {
        return true;
      }
      port.pause(leftNanos);
    }
    return false;
  }

  /** Makes the thread end after its current request. */
  @Override
  public void close() {
    closed = true;
  }
}
