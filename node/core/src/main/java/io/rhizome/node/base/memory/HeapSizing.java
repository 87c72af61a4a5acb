// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.memory;

/**
 * Sizes the Java heap through the share of the old generation that a full collection leaves free.
 *
 * <p>The serial collector resizes the heap only in a full collection, which pauses all requests. It
 * gives the young generation an eighth of the old one's size. Free space in the old generation
 * costs no memory until it is used, but even an idle node uses all of the young generation. With 20
 * MB of live objects and the launcher's flags, the sizes are:
 *
 * <pre>
 *                                     old      young
 * after {@link #shrink}                50 MB    8 MB
 * after a full collection under load  200 MB   25 MB
 * the same, if memory is scarce        33 MB    8 MB
 * </pre>
 *
 * <p>Not thread-safe.
 */
final class HeapSizing {
  /** Load grows the heap in one step, so that full collections stay rare. */
  private static final int BUSY_FREE_PERCENT = 90;

  /** A short burst fits without a full collection, and the young generation stays small. */
  private static final int QUIET_FREE_PERCENT = 60;

  /** Garbage must be collected before the kernel kills the process for it. */
  private static final int SCARCE_FREE_PERCENT = 40;

  /** The memory that holds a heap which has grown in one step, and as much again for the rest. */
  private static final long AMPLE_BYTES = 512L << 20;

  /** At one or two milliseconds each, this many collections take 1 to 2% of a second. */
  private static final int BUSY_COLLECTIONS = 10;

  /** The garbage collector of a JVM. */
  interface Collector {
    /** Sets the least and the most free space that later full collections leave. */
    void keepFree(int minPercent, int maxPercent);

    /** Runs a full collection. Blocks all threads. */
    void collect();
  }

  private final Collector collector;
  private final boolean scarce;
  private boolean grown;

  /**
   * Creates the sizing of one heap.
   *
   * @param memoryBytes the memory of the machine, or the limit of the process's control group
   */
  HeapSizing(Collector collector, long memoryBytes) {
    this.collector = collector;
    scarce = memoryBytes < AMPLE_BYTES;
  }

  /** Lets the heap grow under load. */
  void allowGrowth() {
    collector.keepFree(scarce ? SCARCE_FREE_PERCENT : BUSY_FREE_PERCENT, 100);
  }

  /**
   * Grows the heap if the node is busy, once after each shrink, unless memory is scarce. Short
   * requests leave nothing in the old generation, so they never cause a full collection themselves.
   *
   * @param collections the garbage collections in the last second
   */
  void growIfBusy(long collections) {
    if (collections >= BUSY_COLLECTIONS && !grown && !scarce) {
      grown = true;
      collector.collect();
    }
  }

  /**
   * Returns the heap's free pages to the operating system. A second collection then adds untouched
   * space, without which the next requests would cause a full collection.
   */
  void shrink() {
    grown = false;
    collector.keepFree(0, 0);
    collector.collect();
    collector.keepFree(scarce ? SCARCE_FREE_PERCENT : QUIET_FREE_PERCENT, 100);
    collector.collect();
    allowGrowth();
  }
}
