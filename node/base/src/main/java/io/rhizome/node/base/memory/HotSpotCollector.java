// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.memory;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.VMOption;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The garbage collector of this JVM. Free ratios that the user has set stay as they are. */
final class HotSpotCollector implements HeapSizing.Collector {
  private static final String MIN_FREE = "MinHeapFreeRatio";
  private static final String MAX_FREE = "MaxHeapFreeRatio";

  /** The time for which an ignored request for a collection is repeated. */
  private static final long RETRY_NANOS = 500_000_000L;

  private final List<GarbageCollectorMXBean> generations =
      ManagementFactory.getGarbageCollectorMXBeans();

  /** The counter of full collections; null unless the collector is the launcher's. */
  private final @Nullable GarbageCollectorMXBean serialFull =
      generations.stream()
          .filter(generation -> generation.getName().equals("MarkSweepCompact"))
          .findAny()
          .orElse(null);

  private final @Nullable HotSpotDiagnosticMXBean flags;
  private final LongSupplier clock;

  HotSpotCollector(LongSupplier clock) {
    this(clock, () -> ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class));
  }

  HotSpotCollector(LongSupplier clock, Supplier<@Nullable HotSpotDiagnosticMXBean> lookup) {
    this.clock = clock;
    flags = adjustableFlags(lookup);
  }

  /** Returns null if the user has set a ratio, or if this JVM has no such flags. */
  private static @Nullable HotSpotDiagnosticMXBean adjustableFlags(
      Supplier<@Nullable HotSpotDiagnosticMXBean> lookup) {
    try {
      var flags = lookup.get();
      return flags == null || isSetByUser(flags, MIN_FREE) || isSetByUser(flags, MAX_FREE)
          ? null
          : flags;
    } catch (IllegalArgumentException notHotSpot) {
      return null;
    }
  }

  private static boolean isSetByUser(HotSpotDiagnosticMXBean flags, String flag) {
    VMOption.Origin origin = flags.getVMOption(flag).getOrigin();
    return origin == VMOption.Origin.VM_CREATION || origin == VMOption.Origin.ENVIRON_VAR;
  }

  @Override
  public void keepFree(int minPercent, int maxPercent) {
    if (flags != null) {
      // The JVM refuses a minimum above the maximum, also between two changes.
      flags.setVMOption(MIN_FREE, "0");
      flags.setVMOption(MAX_FREE, Integer.toString(maxPercent));
      flags.setVMOption(MIN_FREE, Integer.toString(minPercent));
    }
  }

  /**
   * Java 17 ignores the request while another thread is inside zlib or the JPEG decoder
   * (JDK-8057586). Garbage would then count as memory in use, so the request is repeated.
   */
  @Override
  @SuppressWarnings("ThreadPriorityCheck") // A sleep would miss the moment between two calls.
  public void collect() {
    long before = serialFull == null ? 0 : serialFull.getCollectionCount();
    long beganNanos = clock.getAsLong();
    System.gc();
    while (serialFull != null
        && serialFull.getCollectionCount() == before
        && clock.getAsLong() - beganNanos < RETRY_NANOS) {
      Thread.yield();
      System.gc();
    }
  }

  /** The number of collections since the JVM started. */
  long collections() {
    return generations.stream().mapToLong(GarbageCollectorMXBean::getCollectionCount).sum();
  }
}
