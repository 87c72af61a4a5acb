// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

/**
 * Bounds the frames and messages that all sources of a node hold, from their arrival to their
 * result. Thread-safe.
 *
 * <p>The budget of requests is another one, because the steps of a held input need room there. This
 * one is exceeded by one input at most, so that small inputs cannot starve a large one.
 */
public final class InputMemory {
  /**
   * A source can always hold one input of this size, however many others are stuck. A frame of
   * 1,280 by 1,024 pixels fits.
   */
  private static final int ASSURED_BYTES = 2 << 20;

  /** The memory that an input takes besides its content. */
  private static final int OVERHEAD_BYTES = 1_024;

  private final long limitBytes;
  private final int maxInputBytes;
  private long heldBytes;

  /**
   * Creates a budget.
   *
   * @param maxInputBytes the size above which a message gets an error
   */
  public InputMemory(long limitBytes, int maxInputBytes) {
    this.limitBytes = limitBytes;
    this.maxInputBytes = maxInputBytes;
  }

  Share newShare() {
    return new Share();
  }

  /** The inputs of one source: half of the budget at most, or a single input. */
  final class Share {
    private long ownBytes;
    private boolean closed;

    int maxInputBytes() {
      return maxInputBytes;
    }

    /** Returns the size above which a frame gets an error. */
    long maxFrameBytes() {
      return Math.max(ASSURED_BYTES, limitBytes);
    }

    boolean tryHold(int contentBytes) {
      synchronized (InputMemory.this) {
        long bytes = OVERHEAD_BYTES + (long) contentBytes;
        boolean fits =
            ownBytes == 0
                ? heldBytes < limitBytes || contentBytes <= ASSURED_BYTES
                : heldBytes < limitBytes && ownBytes + bytes <= limitBytes / 2;
        if (fits) {
          add(bytes);
        }
        return fits;
      }
    }

    /** True if the source may read one more input, whose size it does not know yet. */
    boolean hasRoom() {
      synchronized (InputMemory.this) {
        return ownBytes == 0 || (heldBytes < limitBytes && ownBytes < limitBytes / 2);
      }
    }

    /** Counts an input that was read after {@link #hasRoom}. */
    void holdAnyway(int contentBytes) {
      synchronized (InputMemory.this) {
        add(OVERHEAD_BYTES + (long) contentBytes);
      }
    }

    /** Like {@link #tryHold}, but blocks until there is room. */
    void hold(int contentBytes) throws InterruptedException {
      synchronized (InputMemory.this) {
        while (!tryHold(contentBytes)) {
          InputMemory.this.wait();
        }
      }
    }

    void release(int contentBytes) {
      synchronized (InputMemory.this) {
        add(-OVERHEAD_BYTES - (long) contentBytes);
      }
    }

    /** Releases the inputs that a stopped pipeline has abandoned. Later calls count nothing. */
    void close() {
      synchronized (InputMemory.this) {
        add(-ownBytes);
        closed = true;
      }
    }

    private void add(long bytes) {
      if (!closed) {
        ownBytes += bytes;
        heldBytes += bytes;
        InputMemory.this.notifyAll();
      }
    }
  }
}
