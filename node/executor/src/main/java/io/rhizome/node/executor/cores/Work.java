// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.cores;

import io.rhizome.node.executor.Requester;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** Numbered parts that start in order, each on one core. Guarded by the lock of its queue. */
final class Work {

  enum Kind {
    /** A request that has not started. It is one part until it splits itself. */
    REQUEST,
    /**
     * The parts of a request whose thread has given up its core, and gets that of the last part.
     */
    PARTS,
    /** Pieces that a running part offers to idle cores, and otherwise runs itself. */
    OFFER
  }

  final Kind kind;
  final Requester requester;
  final IntConsumer body;

  /** The most parts that may run at once. */
  final int width;

  /** True once nobody waits for the result. The next part then fails at once. */
  final BooleanSupplier unwanted;

  final CompletableFuture<Void> ended = new CompletableFuture<>();
  int count;
  int started;
  int running;

  /** The time at which the work was queued, or its latest part ended. */
  long idleSinceNanos;

  @Nullable Throwable failure;
  private int failedPart = Integer.MAX_VALUE;

  Work(
      Kind kind,
      Requester requester,
      int count,
      int width,
      BooleanSupplier unwanted,
      IntConsumer body) {
    this.kind = kind;
    this.requester = requester;
    this.count = count;
    this.width = width;
    this.unwanted = unwanted;
    this.body = body;
  }

  int waitingParts() {
    return count - started;
  }

  boolean isDone() {
    return running == 0 && waitingParts() == 0;
  }

  /** Starts no further part. Keeps the earliest part's failure, as a run in order would. */
  void fail(int part, Throwable cause) {
    count = started;
    if (part < failedPart) {
      failedPart = part;
      failure = cause;
    }
  }
}
