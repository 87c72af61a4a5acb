// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.rollups;

import io.rhizome.node.observability.reports.history.HistoryDisk;
import java.io.IOException;
import java.util.Arrays;
import java.util.SortedMap;
import java.util.TreeMap;

/** The disk of a simulated node, which outlasts its restarts and can be full. */
final class MemoryDisk implements HistoryDisk {
  private final SortedMap<Long, byte[]> files = new TreeMap<>();
  private boolean full;

  /** A full disk takes half of each write, and then fails. */
  void setFull(boolean full) {
    this.full = full;
  }

  @Override
  public SortedMap<Long, Integer> sizes() {
    SortedMap<Long, Integer> sizes = new TreeMap<>();
    files.forEach((hour, bytes) -> sizes.put(hour, bytes.length));
    return sizes;
  }

  @Override
  public byte[] read(long hour, int offset, int length) {
    return Arrays.copyOfRange(files.getOrDefault(hour, new byte[0]), offset, offset + length);
  }

  @Override
  public void write(long hour, int offset, byte[] bytes) throws IOException {
    int taken = full ? bytes.length / 2 : bytes.length;
    byte[] file = Arrays.copyOf(files.getOrDefault(hour, new byte[0]), offset + taken);
    System.arraycopy(bytes, 0, file, offset, taken);
    files.put(hour, file);
    if (full) {
      throw new IOException("No space left on device");
    }
  }

  @Override
  public void delete(long hour) {
    files.remove(hour);
  }
}
