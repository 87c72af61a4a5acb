// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.coordinate;

import io.rhizome.gossip.NodeId;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A moving median of the round-trip times to each peer, which removes outliers from queueing or GC
 * pauses (Ledlie et al., "Network coordinates in the wild", NSDI'07, section 4.1; any low
 * percentile of a short window works).
 *
 * <p>Tracks only the most recently measured peers. In a larger mesh the previous sample would be
 * minutes old, so samples pass unfiltered.
 */
final class LatencyFilter {
  private static final int WINDOW = 3;
  private static final int MAX_PEERS = 64;

  private final Map<NodeId, Window> peers = new LinkedHashMap<>(16, 0.75f, true);

  private static final class Window {
    private final long[] samples = new long[WINDOW];
    private int count;
    private int next;

    long add(long rttNanos) {
      samples[next] = rttNanos;
      next = (next + 1) % WINDOW;
      count = Math.min(count + 1, WINDOW);
      long[] sorted = Arrays.copyOf(samples, count);
      Arrays.sort(sorted);
      return sorted[(count - 1) / 2];
    }
  }

  /** Adds a sample and returns the peer's median, or the lower of two samples. */
  long filter(NodeId peer, long rttNanos) {
    Window window = peers.computeIfAbsent(peer, _ -> new Window());
    if (peers.size() > MAX_PEERS) {
      peers.remove(peers.keySet().iterator().next());
    }
    return window.add(rttNanos);
  }

  /** The number of tracked peers. */
  int size() {
    return peers.size();
  }
}
