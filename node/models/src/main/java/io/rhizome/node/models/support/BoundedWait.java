// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.support;

import io.rhizome.node.models.support.ModelException.Code;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/** Blocking waits with timeouts, for the threads of models and downloads. */
public final class BoundedWait {
  private BoundedWait() {}

  /** Returns the stage's result. A failure becomes the cause of an {@link ExecutionException}. */
  public static <T> T forResult(CompletionStage<T> stage, Duration limit, String what)
      throws ExecutionException, ModelException {
    return whileMoving(stage, limit, 1, () -> 0, what);
  }

  /**
   * Like {@link #forResult}, but keeps waiting while {@code progress} changes.
   *
   * @param maxStalls the limit of the whole wait, in multiples of {@code stall}
   */
  public static <T> T whileMoving(
      CompletionStage<T> stage, Duration stall, long maxStalls, LongSupplier progress, String what)
      throws ExecutionException, ModelException {
    CompletableFuture<T> future = stage.toCompletableFuture();
    long seen = progress.getAsLong();
    for (long stalls = 1; ; stalls++) {
      try {
        return future.get(stall.toNanos(), TimeUnit.NANOSECONDS);
      } catch (TimeoutException e) {
        long now = progress.getAsLong();
        if (now == seen || stalls >= maxStalls) {
          future.cancel(true);
          String why =
              now == seen
                  ? "no progress for " + stall.toMillis()
                  : "not complete after " + stalls * stall.toMillis();
          throw new ModelException(Code.UNAVAILABLE, what + ": " + why + " ms", e);
        }
        seen = now;
      } catch (CancellationException e) {
        throw new ModelException(Code.UNAVAILABLE, what + ": cancelled", e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        future.cancel(true);
        throw new ModelException(Code.UNAVAILABLE, what + ": this node is stopping", e);
      }
    }
  }

  /** Sleeps. Throws {@code UNAVAILABLE} if the node is stopping. */
  public static void sleep(Duration time, String what) throws ModelException {
    try {
      TimeUnit.NANOSECONDS.sleep(time.toNanos());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ModelException(Code.UNAVAILABLE, what + ": this node is stopping", e);
    }
  }

  /** Returns the cause of a stage's failure. */
  public static Throwable cause(ExecutionException e) {
    return Objects.requireNonNullElse(e.getCause(), e);
  }
}
