// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.serving.response.ResponseListener;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A local attempt that first waits for its model to load. If the load takes too long, the attempt
 * fails just before the deadline, so that the client receives a retry time.
 *
 * <p>All state is confined to the synchronization context of the {@link RequestExecution}.
 */
final class ColdRun implements ColdLoads.Waiter, Cancellable {
  /** A tenth of the remaining time, up to a maximum, is reserved for sending the error. */
  private static final int PART_TO_ANSWER = 10;

  private static final long MAX_TO_ANSWER_NANOS = 500_000_000L;

  private final ColdLoads loads;
  private final InboundRequest inbound;
  private final long version;
  private final Executor context;
  private final Supplier<@Nullable Cancellable> run;
  private final ResponseListener listener;
  private long latestNanos;
  private @Nullable Cancellable timer;
  private @Nullable Cancellable running;
  private boolean ended;

  /**
   * Creates an attempt; {@link #begin} starts it.
   *
   * @param version the version to load
   * @param context runs one task at a time
   * @param run starts the run, which reports its own outcome; returns null if the model is not
   *     loaded
   * @param listener receives the error if the model cannot be loaded in time
   */
  ColdRun(
      ColdLoads loads,
      InboundRequest inbound,
      long version,
      Executor context,
      Supplier<@Nullable Cancellable> run,
      ResponseListener listener) {
    this.loads = loads;
    this.inbound = inbound;
    this.version = version;
    this.context = context;
    this.run = run;
    this.listener = listener;
  }

  void begin(long nowNanos) {
    long left = inbound.deadlineNanos() - nowNanos;
    latestNanos =
        inbound.deadlineNanos() - Math.min(MAX_TO_ANSWER_NANOS, Math.max(0, left / PART_TO_ANSWER));
    timer =
        inbound
            .timers()
            .schedule(() -> context.execute(this::onTimeout), Math.max(0, latestNanos - nowNanos));
    await();
  }

  private void await() {
    loads.await(inbound.request().model(), version, latestNanos, this);
  }

  private void onTimeout() {
    if (!ended && running == null) {
      leave();
      listener.onFailed(loads.late(inbound.request().model(), version));
    }
  }

  @Override
  public void loaded() {
    context.execute(() -> {
      if (ended) {
        return;
      }
      running = run.get();
      if (running == null) {
        // Evicted again before this request could begin.
        await();
      } else {
        stopTimer();
      }
    });
  }

  @Override
  public void failed(ServingError error) {
    context.execute(() -> {
      if (!ended) {
        leave();
        listener.onFailed(error);
      }
    });
  }

  @Override
  public void cancel() {
    leave();
    Cancellable begun = running;
    if (begun != null) {
      begun.cancel();
    }
  }

  private void leave() {
    ended = true;
    stopTimer();
    loads.removeWaiter(inbound.request().model(), version, this);
  }

  private void stopTimer() {
    Cancellable waiting = timer;
    if (waiting != null) {
      waiting.cancel();
      timer = null;
    }
  }
}
