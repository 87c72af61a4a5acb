// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.InferenceException.Detail;
import io.rhizome.node.executor.StopSignal;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;

/**
 * Guards the machine's memory against model calls that are large even for one row, such as a text
 * of 8,192 tokens. They run one at a time in their order of arrival, and only if they fit.
 * Thread-safe.
 */
final class WorkingMemory {
  /** Smaller calls are not guarded. A text of 512 tokens takes about 25 MiB. */
  static final long LARGE_BYTES = 256L << 20;

  /** How often a waiting call looks whether it is still wanted. */
  private static final long POLL_MILLIS = 50;

  /** The most requests that wait. Each holds threads and its inputs. */
  static final int MAX_WAITING = 8;

  /** The thread whose turn it is, followed by those that wait, with their requests' signals. */
  private final Map<Thread, StopSignal> line = new LinkedHashMap<>();

  private final LongSupplier freeBytes;
  private final LongSupplier totalBytes;
  private final IntConsumer onWaiting;

  /** A model call. */
  @FunctionalInterface
  interface Call<T> {
    T run() throws InferenceException;
  }

  /**
   * Creates a guard.
   *
   * @param onWaiting gets the number of waiting threads after each change; must not block
   */
  WorkingMemory(LongSupplier freeBytes, LongSupplier totalBytes, IntConsumer onWaiting) {
    this.freeBytes = freeBytes;
    this.totalBytes = totalBytes;
    this.onWaiting = onWaiting;
  }

  /**
   * Runs a call that takes about that many bytes. Blocks.
   *
   * @throws InferenceException {@code INVALID_ARGUMENT} if it can never fit, {@code OUT_OF_MEMORY}
   *     if it does not fit now, {@code OVERLOADED} if too many calls wait
   */
  <T> T run(long bytes, StopSignal stop, Call<T> call) throws InferenceException {
    if (bytes < LARGE_BYTES) {
      return call.run();
    }
    long total = totalBytes.getAsLong();
    if (bytes > total) {
      throw new InferenceException(
          Code.INVALID_ARGUMENT,
          Detail.LONG_INPUT,
          "an input of this length takes about %d MiB of memory, but this machine or its control group has %d MiB in all; send a shorter one, or load the model on a larger node"
              .formatted(bytes >> 20, total >> 20),
          null);
    }
    try {
      awaitTurn(stop);
      long free = freeBytes.getAsLong();
      if (bytes > free) {
        throw new InferenceException(
            Code.OUT_OF_MEMORY,
            Detail.LONG_INPUT,
            "an input of this length takes about %d MiB of memory, but this machine or its control group has %d MiB left; send a shorter one, or load the model on a larger node"
                .formatted(bytes >> 20, Math.max(0, free >> 20)),
            null);
      }
      return call.run();
    } finally {
      leaveLine();
    }
  }

  private synchronized void leaveLine() {
    boolean hadTurn = hasTurn();
    StopSignal request = line.remove(Thread.currentThread());
    if (request != null) {
      // The other parts of this request go to the back, so that requests take turns.
      for (Thread thread : line.keySet().stream().skip(hadTurn ? 0 : 1).toList()) {
        if (line.remove(thread, request)) {
          line.put(thread, request);
        }
      }
      onWaiting.accept(Math.max(0, line.size() - 1));
      notifyAll();
    }
  }

  private boolean hasTurn() {
    return !line.isEmpty() && Thread.currentThread().equals(line.keySet().iterator().next());
  }

  private synchronized void awaitTurn(StopSignal stop) throws InferenceException {
    if (!line.containsValue(stop) && Set.copyOf(line.values()).size() > MAX_WAITING) {
      throw new InferenceException(
          Code.OVERLOADED, MAX_WAITING + " long inputs already wait for memory; try again later");
    }
    line.put(Thread.currentThread(), stop);
    onWaiting.accept(line.size() - 1);
    try {
      while (!hasTurn()) {
        stop.check();
        wait(POLL_MILLIS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InferenceException(Code.CLOSED, "interrupted while it waited for memory", e);
    }
  }
}
