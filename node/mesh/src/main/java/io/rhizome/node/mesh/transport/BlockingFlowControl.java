// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.grpc.stub.CallStreamObserver;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/** Applies gRPC flow control to a sender by blocking its thread. */
public final class BlockingFlowControl {
  /**
   * The longest wait for one message, which may take minutes on a thin link. It is a last resort:
   * {@link PeerCalls#within} and the connection's time-outs end such a call when nothing moves.
   */
  static final long LIMIT_SECONDS = 3_600;

  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private BlockingFlowControl() {}

  /**
   * Blocks until the call can accept a message or has ended.
   *
   * @throws IOException if the receiver reads nothing for an hour
   */
  public static void await(
      CallStreamObserver<?> call, BooleanSupplier ended, LongSupplier nanoClock)
      throws IOException {
    long limitNanos = TimeUnit.SECONDS.toNanos(LIMIT_SECONDS);
    long begun = nanoClock.getAsLong();
    while (!call.isReady() && !ended.getAsBoolean()) {
      if (nanoClock.getAsLong() - begun > limitNanos) {
        throw new IOException("the receiver read nothing for " + LIMIT_SECONDS + " s");
      }
      LockSupport.parkNanos(PAUSE_NANOS);
      if (Thread.currentThread().isInterrupted()) {
        throw new IOException("interrupted");
      }
    }
  }
}
