// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;

/**
 * Bounds how many connections are in their TLS handshake, all together and from one address: before
 * its end nothing is known of the other side. Any thread.
 */
final class HandshakeLimit {
  private static final int MAX = 512;
  private static final int MAX_AN_ADDRESS = 128;

  private final Map<InetAddress, Integer> byAddress = new HashMap<>();
  private int all;

  /** Begins a handshake if its address has room for one; the caller then has to {@link #end} it. */
  synchronized boolean begin(InetAddress from) {
    int here = byAddress.getOrDefault(from, 0);
    if (all == MAX || here == MAX_AN_ADDRESS) {
      return false;
    }
    all++;
    byAddress.put(from, here + 1);
    return true;
  }

  synchronized void end(InetAddress from) {
    all--;
    byAddress.computeIfPresent(from, (address, here) -> here == 1 ? null : here - 1);
  }
}
