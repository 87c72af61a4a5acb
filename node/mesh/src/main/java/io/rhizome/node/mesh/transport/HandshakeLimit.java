// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;

/**
 * Limits concurrent TLS handshakes, in total and per address, because their peers are not
 * authenticated yet. Thread-safe.
 */
final class HandshakeLimit {
  private static final int MAX = 512;
  private static final int MAX_PER_ADDRESS = 128;

  private final Map<InetAddress, Integer> byAddress = new HashMap<>();
  private int all;

  /** Counts a handshake if the limits allow it. After true, the caller must call {@link #end}. */
  synchronized boolean begin(InetAddress from) {
    int count = byAddress.getOrDefault(from, 0);
    if (all == MAX || count == MAX_PER_ADDRESS) {
      return false;
    }
    all++;
    byAddress.put(from, count + 1);
    return true;
  }

  synchronized void end(InetAddress from) {
    all--;
    byAddress.computeIfPresent(from, (address, count) -> count == 1 ? null : count - 1);
  }
}
