// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import io.rhizome.node.executor.InferenceException.Code;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;

/**
 * Guards the machine's memory against model calls that are large even for one row, such as a text
 * of 8,192 tokens. They run one at a time, and only if they fit. Thread-safe.
 */
final class WorkingMemory {
  /** Smaller calls are not guarded. A text of 512 tokens takes about 25 MiB. */
  static final long LARGE_BYTES = 256L << 20;

  /** How often a waiting call looks whether it is still wanted. */
  private static final long POLL_MILLIS = 50;

  private final Lock turn = new ReentrantLock(true);
  private final LongSupplier freeBytes;

  /** A model call. */
  @FunctionalInterface
  interface Call<T> {
    T run() throws InferenceException;
  }

  WorkingMemory(LongSupplier freeBytes) {
    this.freeBytes = freeBytes;
  }

  /** Runs a call that takes about that many bytes. Fails with {@code OUT_OF_MEMORY}. Blocks. */
  <T> T run(long bytes, StopSignal stop, Call<T> call) throws InferenceException {
    if (bytes < LARGE_BYTES) {
      return call.run();
    }
    awaitTurn(stop);
    try {
      long free = freeBytes.getAsLong();
      if (bytes > free) {
        throw new InferenceException(
            Code.OUT_OF_MEMORY,
            "an input of this length takes about %d MiB of memory, but this machine or its control group has %d MiB left; send a shorter one, or load the model on a larger node"
                .formatted(bytes >> 20, Math.max(0, free >> 20)));
      }
      return call.run();
    } finally {
      turn.unlock();
    }
  }

  private void awaitTurn(StopSignal stop) throws InferenceException {
    try {
      while (!turn.tryLock(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
        stop.check();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InferenceException(Code.CLOSED, "interrupted while it waited for memory", e);
    }
  }
}
