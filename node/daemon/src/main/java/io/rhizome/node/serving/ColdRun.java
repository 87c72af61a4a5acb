// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving;

import io.rhizome.node.executor.Executor.Cancellable;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An attempt on this node's own executor that first waits until its model is loaded. If that takes
 * too long, it fails just before the deadline, so that the client is told when to come back.
 *
 * <p>It is begun and cancelled in the exchange's context; news of the load is brought there.
 */
final class ColdRun implements ColdLoads.Waiter, Cancellable {
  /** The part of the time to the deadline that is kept to answer in, and the most of it. */
  private static final int PART_TO_ANSWER = 10;

  private static final long MAX_TO_ANSWER_NANOS = 500_000_000L;

  private final ColdLoads loads;
  private final InboundRequest arrival;
  private final long version;
  private final Executor context;
  private final Supplier<@Nullable Cancellable> run;
  private final LocalRun.End end;
  private long latestNanos;
  private @Nullable Cancellable timer;
  private @Nullable Cancellable running;
  private boolean ended;

  /**
   * An attempt that does not wait yet.
   *
   * @param version the version that is to be loaded
   * @param context runs one thing at a time
   * @param run begins it once that is loaded, and tells the end; null where it is not loaded
   * @param end hears where it cannot be loaded in time
   */
  ColdRun(
      ColdLoads loads,
      InboundRequest arrival,
      long version,
      Executor context,
      Supplier<@Nullable Cancellable> run,
      LocalRun.End end) {
    this.loads = loads;
    this.arrival = arrival;
    this.version = version;
    this.context = context;
    this.run = run;
    this.end = end;
  }

  void begin(long nowNanos) {
    long left = arrival.deadlineNanos() - nowNanos;
    latestNanos =
        arrival.deadlineNanos() - Math.min(MAX_TO_ANSWER_NANOS, Math.max(0, left / PART_TO_ANSWER));
    timer =
        arrival
            .timers()
            .schedule(() -> context.execute(this::giveUp), Math.max(0, latestNanos - nowNanos));
    await();
  }

  private void await() {
    loads.await(arrival.request().model(), version, latestNanos, this);
  }

  private void giveUp() {
    if (!ended && running == null) {
      leave();
      end.failed(loads.late(arrival.request().model(), version));
    }
  }

  @Override
  public void loaded() {
    context.execute(
        () -> {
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
    context.execute(
        () -> {
          if (!ended) {
            leave();
            end.failed(error);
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
    loads.leave(arrival.request().model(), version, this);
  }

  private void stopTimer() {
    Cancellable waiting = timer;
    if (waiting != null) {
      waiting.cancel();
      timer = null;
    }
  }
}
