// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.config;

import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Divides a node's Java heap: a fixed part for the node and two fifths of the rest for requests in
 * flight. The remainder is for images, job items and results, and garbage.
 */
public final class HeapShares {
  private static final long OWN_BYTES = 32 << 20;

  /**
   * Heap bytes per byte of the largest request. At its peak a request exists three times: as
   * received, as tensors, and encoded.
   */
  private static final long HEAP_A_BYTE = 5;

  private static final String DEFAULT_HEAP = "256m";
  private static final Pattern SIZE = Pattern.compile("(\\d{1,15})([kmgt]?)");
  private static final Pattern FLAG = Pattern.compile("-Xmx(\\S+)");

  private HeapShares() {}

  /** The part of a heap that requests in flight may take. */
  public static long forRequests(long heapBytes) {
    return Math.max(heapBytes - OWN_BYTES, heapBytes / 4) * 2 / 5;
  }

  /** Returns the largest request size that a heap supports, rounded down to whole MiB. */
  static long largestRequest(long heapBytes) {
    return Math.max(1, ((heapBytes - OWN_BYTES) / HEAP_A_BYTE) >> 20) << 20;
  }

  /** Returns the {@code RHIZOME_HEAP} value that a request size requires. */
  static String heapFor(long requestBytes) {
    long bytes = OWN_BYTES + HEAP_A_BYTE * requestBytes;
    return ((bytes + (1 << 20) - 1) >> 20) + "m";
  }

  /** The heap that the launcher gives a node in this environment. */
  static long ofNode(Map<String, String> environment) {
    String heap = environment.getOrDefault("RHIZOME_HEAP", "");
    Matcher flags = FLAG.matcher(environment.getOrDefault("RHIZOME_JAVA_OPTS", ""));
    while (flags.find()) {
      heap = flags.group(1);
    }
    Matcher size = SIZE.matcher(heap.toLowerCase(Locale.ROOT));
    if (!size.matches()) {
      // An empty value means the default. The JVM itself rejects a malformed one.
      return ofNode(Map.of("RHIZOME_HEAP", DEFAULT_HEAP));
    }
    return Long.parseLong(size.group(1))
        << (10 * " kmgt".indexOf(size.group(2).isEmpty() ? " " : size.group(2)));
  }
}
