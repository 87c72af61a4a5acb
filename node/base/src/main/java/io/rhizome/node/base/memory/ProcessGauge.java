// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.memory;

import io.rhizome.node.executor.Headroom;
import io.rhizome.node.executor.backend.NativeMemory;
import io.rhizome.node.executor.local.FreeMemory;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Measures this process's memory for its {@link Headroom}, and fits the heap to it. Thread-safe.
 */
final class ProcessGauge implements Headroom.Gauge {
  /**
   * This share of the memory and of the heap stays free, for small allocations and for the pages of
   * the program itself, which count as free because the kernel could drop them.
   */
  private static final int MARGIN_DIVISOR = 16;

  private static final long MAX_MARGIN_BYTES = 64 << 20;

  private final Runtime java = Runtime.getRuntime();
  private final FreeMemory system = new FreeMemory();
  private final long marginBytes = Math.min(MAX_MARGIN_BYTES, system.totalBytes() / MARGIN_DIVISOR);
  private final HeapSizing.Collector collector;
  private final HeapSizing heap;
  private final BooleanSupplier hasOneRequest;
  private final LongSupplier clock;

  ProcessGauge(
      HeapSizing.Collector collector,
      HeapSizing heap,
      BooleanSupplier hasOneRequest,
      LongSupplier clock) {
    this.collector = collector;
    this.heap = heap;
    this.hasOneRequest = hasOneRequest;
    this.clock = clock;
  }

  /** The heap's free space counts as taken, because garbage will fill it. */
  @Override
  public long freeBytes(long comingHeapBytes) {
    return fitHeap(comingHeapBytes) - java.freeMemory();
  }

  @Override
  public long otherProgramsBytes() {
    return system.otherProgramsBytes();
  }

  /** Fits the heap to the free memory, which small requests and other programs change too. */
  void review() {
    heap.shrinkIfOversized(fitHeap(0), java.freeMemory());
  }

  /** Returns the free memory without the margin. */
  private long fitHeap(long comingHeapBytes) {
    long free = system.bytes() - marginBytes;
    heap.fit(free, usedHeapBytes() + comingHeapBytes);
    return free;
  }

  @Override
  public long freeHeapBytes() {
    return java.maxMemory() - java.maxMemory() / MARGIN_DIVISOR - usedHeapBytes();
  }

  private long usedHeapBytes() {
    return java.totalMemory() - java.freeMemory();
  }

  @Override
  public void reclaim(boolean toSystem) {
    if (toSystem) {
      heap.compact();
      NativeMemory.trim();
    } else {
      collector.collect();
    }
  }

  @Override
  public boolean hasOneRequest() {
    return hasOneRequest.getAsBoolean();
  }

  @Override
  public long nanos() {
    return clock.getAsLong();
  }
}
