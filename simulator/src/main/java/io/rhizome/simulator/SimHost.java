// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator;

import java.util.Arrays;
import java.util.BitSet;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The network position and the faults of one host. The fields are accessed directly, as they are on
 * the hot path.
 */
final class SimHost {
  /** The lifetime of a NAT mapping. RFC 4787 requires 120 s, but many devices use 30 s. */
  static final long NAT_MAPPING_NANOS = 30_000_000_000L;

  final String name;
  final int number;

  /** The numbers of the hosts to which the outbound link is cut. */
  final BitSet cutTo = new BitSet();

  /** Additional loss on individual links, by the number of the destination host. */
  final SortedMap<Integer, Double> lossTo = new TreeMap<>();

  /** Overrides of the one-way latency in nanoseconds, by the number of the destination host. */
  final SortedMap<Integer, Long> latencyTo = new TreeMap<>();

  double lossIn;
  double lossOut;
  long slowNanos;
  boolean mute;
  boolean udpBlocked;
  boolean dialOutOnly;

  /**
   * The host receives nothing for this long at the start of each period of {@code deafEveryNanos};
   * 0 for never.
   */
  long deafNanos;

  long deafEveryNanos = 1;
  long deafSinceNanos;

  /** The link bandwidth in each direction; 0 for unlimited. */
  long bytesPerSecond;

  long queueBytes;
  long outFreeNanos;
  long inFreeNanos;

  /** The link that the host's site shares; null if it has none. */
  @Nullable SimUplink uplink;

  /** The node instance that last started on this host. */
  @Nullable SimNode node;

  final SimClock clock = new SimClock();
  final SimDisk disk = new SimDisk();

  private long[] sentTo = new long[0];

  SimHost(String name, int number) {
    this.name = name;
    this.number = number;
  }

  boolean isDeaf(long now) {
    return deafNanos > 0 && (now - deafSinceNanos) % deafEveryNanos < deafNanos;
  }

  /** True if a NAT lies between the other host and this one. */
  boolean isHiddenFrom(SimHost other) {
    return dialOutOnly && (uplink == null || uplink != other.uplink);
  }

  /** Creates or refreshes the NAT mapping for replies from the other host. */
  void refreshNatMapping(long now, SimHost other) {
    if (other.number >= sentTo.length) {
      int before = sentTo.length;
      sentTo = Arrays.copyOf(sentTo, Math.max(16, 2 * other.number + 1));
      Arrays.fill(sentTo, before, sentTo.length, Long.MIN_VALUE);
    }
    sentTo[other.number] = now;
  }

  /** Returns true if this host has no NAT, or has a live mapping for the other host. */
  boolean natAccepts(long now, SimHost other) {
    return !dialOutOnly
        || (other.number < sentTo.length
            && sentTo[other.number] != Long.MIN_VALUE
            && now - sentTo[other.number] <= NAT_MAPPING_NANOS);
  }
}
