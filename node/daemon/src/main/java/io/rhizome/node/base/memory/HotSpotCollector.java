// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.memory;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.VMOption;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;

/** The garbage collector of this JVM. Free ratios that the user has set stay as they are. */
final class HotSpotCollector implements HeapSizing.Collector {
  private static final String MIN_FREE = "MinHeapFreeRatio";
  private static final String MAX_FREE = "MaxHeapFreeRatio";

  private final List<GarbageCollectorMXBean> generations =
      ManagementFactory.getGarbageCollectorMXBeans();
  private final HotSpotDiagnosticMXBean flags =
      ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
  private final boolean setByUser = isSetByUser(MIN_FREE) || isSetByUser(MAX_FREE);

  private boolean isSetByUser(String flag) {
    VMOption.Origin origin = flags.getVMOption(flag).getOrigin();
    return origin == VMOption.Origin.VM_CREATION || origin == VMOption.Origin.ENVIRON_VAR;
  }

  @Override
  public void keepFree(int minPercent, int maxPercent) {
    if (!setByUser) {
      // The JVM refuses a minimum above the maximum, also between two changes.
      flags.setVMOption(MIN_FREE, "0");
      flags.setVMOption(MAX_FREE, Integer.toString(maxPercent));
      flags.setVMOption(MIN_FREE, Integer.toString(minPercent));
    }
  }

  @Override
  public void collect() {
    System.gc();
  }

  /** The number of collections since the JVM started. */
  long collections() {
    return generations.stream().mapToLong(GarbageCollectorMXBean::getCollectionCount).sum();
  }
}
