// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.policy.access.AccessException;
import io.rhizome.node.protocol.MalformedException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the steps of one request in their order, one at a time. A step may make the next one wait
 * for a lookup. Large bodies are parsed off the event loops. The first failure ends the sequence.
 */
final class RequestSteps {
  private final ParserThreads threads;
  private final BooleanSupplier parsesMuch;
  private final Consumer<Throwable> onFailure;
  private @Nullable CompletableFuture<?> awaited;

  /** A step whose failure refuses the request. */
  interface Step {
    void run() throws MalformedException, RefusedException, AccessException;
  }

  /**
   * Creates a sequence.
   *
   * @param parsesMuch tells whether the next step would take too long for an event loop
   */
  RequestSteps(ParserThreads threads, BooleanSupplier parsesMuch, Consumer<Throwable> onFailure) {
    this.threads = threads;
    this.parsesMuch = parsesMuch;
    this.onFailure = onFailure;
  }

  /** Runs the steps. The first one runs on this thread, so it must parse nothing. */
  void run(Step... steps) {
    run(steps, 0);
  }

  /** Makes the next step wait until a lookup has given its result to the consumer. */
  <T> void await(CompletableFuture<T> lookup, Consumer<T> result) {
    if (lookup.isDone() && !lookup.isCompletedExceptionally()) {
      result.accept(lookup.join());
    } else {
      CompletableFuture<?> given = lookup.thenAccept(result);
      awaited = awaited == null ? given : CompletableFuture.allOf(awaited, given);
    }
  }

  private void run(Step[] steps, int first) {
    for (int index = first; ; index++) {
      awaited = null;
      try {
        steps[index].run();
      } catch (MalformedException | RefusedException | AccessException | RuntimeException e) {
        onFailure.accept(e);
        return;
      }
      if (index + 1 == steps.length) {
        return;
      }
      if (awaited != null) {
        scheduleAfter(awaited, steps, index + 1);
        return;
      }
      if (parsesMuch.getAsBoolean()) {
        schedule(steps, index + 1);
        return;
      }
    }
  }

  private void scheduleAfter(CompletableFuture<?> lookup, Step[] steps, int index) {
    var _ =
        lookup.whenComplete((done, failure) -> {
          if (failure == null) {
            schedule(steps, index);
          } else {
            onFailure.accept(failure);
          }
        });
  }

  private void schedule(Step[] steps, int index) {
    try {
      threads.execute(parsesMuch.getAsBoolean(), () -> run(steps, index));
    } catch (RejectedExecutionException e) {
      onFailure.accept(e);
    }
  }
}
