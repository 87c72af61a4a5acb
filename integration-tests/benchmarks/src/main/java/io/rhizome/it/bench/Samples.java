// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import java.util.Arrays;
import java.util.List;

/** Stores every latency of a measurement, in nanoseconds. Not thread-safe. */
public final class Samples {
  private long[] nanos = new long[1024];
  private int count;

  /** Adds a sample. */
  public void add(long value) {
    if (count == nanos.length) {
      nanos = Arrays.copyOf(nanos, count * 2);
    }
    nanos[count++] = value;
  }

  /** Returns the number of samples. */
  public int count() {
    return count;
  }

  /** Returns the samples of all parts, sorted. */
  public static Samples merged(List<Samples> parts) {
    Samples all = new Samples();
    all.nanos = new long[Math.max(1, parts.stream().mapToInt(part -> part.count).sum())];
    for (Samples part : parts) {
      System.arraycopy(part.nanos, 0, all.nanos, all.count, part.count);
      all.count += part.count;
    }
    Arrays.sort(all.nanos, 0, all.count);
    return all;
  }

  /**
   * Returns the nearest-rank quantile. The samples must come from {@link #merged}.
   *
   * @param share the quantile, in (0, 1]
   */
  public long quantile(double share) {
    if (count == 0) {
      throw new IllegalStateException("no samples");
    }
    return nanos[Math.max(0, (int) Math.ceil(share * count) - 1)];
  }
}
