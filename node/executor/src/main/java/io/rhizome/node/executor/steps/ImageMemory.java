// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.steps;

import io.rhizome.node.executor.Headroom;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.image.ImageException;
import java.nio.ByteBuffer;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Limits the heap used by all images being decoded or run, so that a few large ones cannot exhaust
 * it. Callers block until enough is free. Thread-safe.
 */
public final class ImageMemory {
  /** Bytes per permit, because a semaphore counts in an int. */
  private static final int UNIT = 1024;

  /** Tensors between these sizes get native memory that is used again. */
  private static final int MIN_REUSED_BYTES = 1 << 20;

  private static final int MAX_REUSED_BYTES = 8 << 20;

  /** The buffers of ended leases: at most as many as were ever open at once. */
  private final Deque<ByteBuffer> spares = new ConcurrentLinkedDeque<>();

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
    return reserve(wanted, 0);
  }

  /** Does the same for a decoder that also takes memory outside the heap. */
  Lease reserve(long wanted, long nativeBytes) throws ImageException {
    if (!allows(wanted)) {
      throw new ImageException(
          ("decoding takes %d bytes of memory at once, this node has %d for it: send fewer or"
                  + " smaller images")
              .formatted(wanted, bytes));
    }
    free.acquireUninterruptibly(units(wanted));
    try {
      Headroom.current().reserve(wanted, nativeBytes);
    } catch (InferenceException e) {
      free.release(units(wanted));
      throw ImageException.of(e);
    }
    return new Lease(units(wanted));
  }

  /** A reservation that lasts until it is closed. Not thread-safe. */
  final class Lease implements AutoCloseable {
    private int held;
    private @Nullable ByteBuffer borrowed;

    private Lease(int held) {
      this.held = held;
    }

    /**
     * Returns the memory for a tensor, which is valid until the lease is closed. A detector's
     * tensor on the heap would outlive collections of garbage, and so fill the old generation.
     */
    ByteBuffer buffer(int size) {
      if (size < MIN_REUSED_BYTES || size > MAX_REUSED_BYTES) {
        return ByteBuffer.allocate(size);
      }
      ByteBuffer spare = spares.poll();
      borrowed = spare == null || spare.capacity() < size ? ByteBuffer.allocateDirect(size) : spare;
      return borrowed.slice(0, size);
    }

    /** Shrinks the reservation to {@code bytes}. */
    void keep(long bytes) {
      Headroom.current().release();
      int kept = Math.min(held, units(bytes));
      free.release(held - kept);
      held = kept;
    }

    @Override
    public void close() {
      if (borrowed != null) {
        spares.push(borrowed);
        borrowed = null;
      }
      keep(0);
    }
  }
}
