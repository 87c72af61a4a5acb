// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.rhizome.gossip.NodeId;
import java.net.ConnectException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** In-process transports for all voters. A partitioned voter can neither send nor receive. */
final class InMemoryVoterNetwork implements AutoCloseable {
  private static final int IN_A_ROW = 2;

  private final Map<NodeId, VoterTransport.Handler> handlers = new ConcurrentHashMap<>();
  private final ConcurrentSkipListSet<NodeId> cut = new ConcurrentSkipListSet<>();
  private final Map<String, Integer> sent = new ConcurrentHashMap<>();
  private volatile long oneWayMillis;
  private volatile int lostOf;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final ScheduledExecutorService timers = Executors.newSingleThreadScheduledExecutor();

  /**
   * Delays every message, and drops {@value #IN_A_ROW} consecutive ones in every {@code of} per
   * link.
   */
  void slow(long millis, int of) {
    oneWayMillis = millis;
    lostOf = of;
  }

  private boolean lost(NodeId from, NodeId to) {
    int of = lostOf;
    return of > 0 && sent.merge(from + " " + to, 1, Integer::sum) % of < IN_A_ROW;
  }

  private void later(Runnable what) {
    if (oneWayMillis == 0) {
      threads.execute(what);
    } else {
      CompletableFuture.delayedExecutor(oneWayMillis, TimeUnit.MILLISECONDS, threads).execute(what);
    }
  }

  void cut(NodeId node) {
    cut.add(node);
  }

  void heal() {
    cut.clear();
  }

  void gone(NodeId node) {
    handlers.remove(node);
  }

  VoterTransport of(NodeId self) {
    return new VoterTransport() {
      @Override
      public CompletionStage<byte[]> call(
          NodeId to, String subject, byte[] body, long timeoutNanos) {
        return InMemoryVoterNetwork.this.call(self, to, subject, body, timeoutNanos);
      }

      @Override
      public Future<?> schedule(Runnable task, long delayNanos) {
        return timers.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
      }

      @Override
      public void serve(Handler handler) {
        handlers.put(self, handler);
      }
    };
  }

  private CompletionStage<byte[]> call(
      NodeId from, NodeId to, String subject, byte[] body, long timeoutNanos) {
    CompletableFuture<byte[]> answer =
        new CompletableFuture<byte[]>().orTimeout(timeoutNanos, TimeUnit.NANOSECONDS);
    if (cut.contains(from) || cut.contains(to) || lost(from, to)) {
      return answer;
    }
    later(() -> {
      VoterTransport.Handler handler = handlers.get(to);
      if (handler == null) {
        answer.completeExceptionally(new ConnectException(to.shortName() + " is not there"));
        return;
      }
      var _ =
          handler
              .handle(from, subject, body)
              .whenComplete((got, error) -> answer(from, to, answer, got, error));
    });
    return answer;
  }

  private void answer(
      NodeId from, NodeId to, CompletableFuture<byte[]> answer, byte[] got, Throwable error) {
    if (oneWayMillis == 0) {
      deliver(from, to, answer, got, error);
    } else if (!lost(to, from)) {
      later(() -> deliver(from, to, answer, got, error));
    }
  }

  private void deliver(
      NodeId from, NodeId to, CompletableFuture<byte[]> answer, byte[] got, Throwable error) {
    if (cut.contains(from) || cut.contains(to)) {
      return;
    }
    if (error == null) {
      answer.complete(got);
    } else {
      answer.completeExceptionally(new ConnectException(String.valueOf(error.getMessage())));
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
    timers.shutdownNow();
  }
}
