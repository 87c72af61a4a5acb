// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.history;

import java.io.IOException;
import java.util.SortedMap;

/** The files of a history, one for each hour. Calls may block, and come from one thread. */
public interface HistoryDisk {
  /** The size of each hour's file, by hour since the epoch. */
  SortedMap<Long, Integer> sizes() throws IOException;

  /** Reads bytes that the file has. */
  byte[] read(long hour, int offset, int length) throws IOException;

  /**
   * Replaces the end of a file, from {@code offset} on, and forces it to disk. After a failure or a
   * crash, the bytes before the offset are intact, and any part of the new ones may follow.
   *
   * @throws java.io.UncheckedIOException if the file ends before the offset, which no retry mends
   */
  void write(long hour, int offset, byte[] bytes) throws IOException;

  void delete(long hour) throws IOException;
}
