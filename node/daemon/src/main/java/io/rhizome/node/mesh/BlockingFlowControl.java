// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh;

import io.grpc.stub.CallStreamObserver;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Lets a thread that may block send no faster than the other end takes. */
public final class BlockingFlowControl {
  private static final long LIMIT_SECONDS = 10;
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private BlockingFlowControl() {}

  /**
   * Returns once there is room for a message, or the call is over.
   *
   * @param seconds that the other end may take for what was sent before
   * @throws IOException where the other end takes nothing for too long
   */
  public static void await(CallStreamObserver<?> call, BooleanSupplier over, long seconds)
      throws IOException {
    long limitNanos = TimeUnit.SECONDS.toNanos(seconds);
    long begun = System.nanoTime();
    while (!call.isReady() && !over.getAsBoolean()) {
      if (System.nanoTime() - begun > limitNanos) {
        throw new IOException("the other end took nothing for " + seconds + " s");
      }
      LockSupport.parkNanos(PAUSE_NANOS);
      if (Thread.currentThread().isInterrupted()) {
        throw new IOException("interrupted");
      }
    }
  }

  /** The same, within 10 seconds. */
  public static void await(CallStreamObserver<?> call, BooleanSupplier over) throws IOException {
    await(call, over, LIMIT_SECONDS);
  }
}
