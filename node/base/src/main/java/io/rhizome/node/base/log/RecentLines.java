// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.log;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** The last lines of a log, within a bound. Lines are numbered from 0. Not thread-safe. */
final class RecentLines {
  static final int MAX_LINES = 2_000;
  static final int MAX_CHARS = 256 << 10;

  private final Deque<String> lines = new ArrayDeque<>();
  private int chars;
  private long added;

  void add(String line) {
    lines.add(line);
    chars += line.length();
    added++;
    while (lines.size() > MAX_LINES || chars > MAX_CHARS) {
      chars -= lines.remove().length();
    }
  }

  /** The number of lines that were ever added. */
  long added() {
    return added;
  }

  /** Returns the remaining lines from that number on. */
  List<String> from(long number) {
    return lines.stream().skip(Math.max(0, number - (added - lines.size()))).toList();
  }
}
