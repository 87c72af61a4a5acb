// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh;

import io.grpc.stub.CallStreamObserver;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Applies gRPC flow control to a sender by blocking its thread. */
public final class BlockingFlowControl {
  /**
   * The limit for calls between sites, where one message may take minutes. It is a last resort:
   * {@link PeerCalls#within} and the connection's time-outs end such a call when nothing moves.
   */
  public static final long BETWEEN_SITES_SECONDS = 3_600;

  private static final long LIMIT_SECONDS = 10;
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private BlockingFlowControl() {}

  /**
   * Blocks until the call can accept a message or has ended.
   *
   * @throws IOException if the receiver reads nothing for {@code seconds}
   */
  public static void await(CallStreamObserver<?> call, BooleanSupplier ended, long seconds)
      throws IOException {
    long limitNanos = TimeUnit.SECONDS.toNanos(seconds);
    long begun = System.nanoTime();
    while (!call.isReady() && !ended.getAsBoolean()) {
      if (System.nanoTime() - begun > limitNanos) {
        throw new IOException("the receiver read nothing for " + seconds + " s");
      }
      LockSupport.parkNanos(PAUSE_NANOS);
      if (Thread.currentThread().isInterrupted()) {
        throw new IOException("interrupted");
      }
    }
  }

  /** Blocks with the timeout for calls within a site, 10 seconds. */
  public static void await(CallStreamObserver<?> call, BooleanSupplier ended) throws IOException {
    await(call, ended, LIMIT_SECONDS);
  }
}
