// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.steps;

import java.util.concurrent.Semaphore;

/**
 * Limits the heap used by all images being decoded or run, so that a few large ones cannot exhaust
 * it. Callers block until enough is free. Thread-safe.
 */
public final class ImageMemory {
  /** Bytes per permit, because a semaphore counts in an int. */
  private static final int UNIT = 1024;

  private final long bytes;
  private final Semaphore free;

  /** Creates a budget of the given size. */
  public ImageMemory(long bytes) {
    this.bytes = bytes;
    this.free = new Semaphore(units(bytes), true);
  }

  private static int units(long bytes) {
    return (int) Math.min(Integer.MAX_VALUE, (bytes + UNIT - 1) / UNIT);
  }

  /** Returns whether that amount is within the whole budget. */
  boolean allows(long wanted) {
    return units(wanted) <= units(bytes);
  }

  /** Reserves memory, blocking until it is free. Throws if the amount exceeds the whole budget. */
  Lease reserve(long wanted) throws ImageException {
    if (!allows(wanted)) {
      throw new ImageException(
          ("decoding takes %d bytes of memory at once, this node has %d for it: send fewer or"
                  + " smaller images")
              .formatted(wanted, bytes));
    }
    free.acquireUninterruptibly(units(wanted));
    return new Lease(free, units(wanted));
  }

  /** A reservation that lasts until it is closed. Not thread-safe. */
  static final class Lease implements AutoCloseable {
    private final Semaphore free;
    private int held;

    private Lease(Semaphore free, int held) {
      this.free = free;
      this.held = held;
    }

    /** Shrinks the reservation to {@code bytes}. */
    void keep(long bytes) {
      int kept = Math.min(held, units(bytes));
      free.release(held - kept);
      held = kept;
    }

    @Override
    public void close() {
      keep(0);
    }
  }
}
