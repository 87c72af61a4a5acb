// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.members;

import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.swim.records.OwnerRecords;
import io.rhizome.gossip.swim.records.SignedRecord;

/**
 * Incrementally updated checksums of the usable members' records, one for each of 256 id ranges.
 * Anti-entropy compares them first. Suspicions are excluded, because converged members may still
 * disagree on them.
 */
public final class RangeSums {
  private final int[] sums = new int[Message.Summary.MAX_RANGES];

  /** Recomputes a member's contribution. */
  void update(Peer peer) {
    int now = peer.usableIndex < 0 ? 0 : hash(peer.prefix, peer.incarnation(), peer.records);
    sums[rangeOf(peer.prefix, sums.length)] += now - peer.summed;
    peer.summed = now;
  }

  /** Returns a new array with the sums of 2^k ranges, at most 256. */
  public int[] of(int ranges) {
    int[] wider = new int[ranges];
    int each = sums.length / ranges;
    for (int i = 0; i < sums.length; i++) {
      wider[i / each] += sums[i];
    }
    return wider;
  }

  /** Returns the index of the range, out of 2^k, that contains a prefix. */
  public static int rangeOf(long prefix, int ranges) {
    int bits = Integer.numberOfTrailingZeros(ranges);
    return bits == 0 ? 0 : (int) (prefix >>> (Long.SIZE - bits));
  }

  /**
   * Returns a member's contribution for an exchange with a leaf. It ignores refutations, because
   * each leaf that returns from an outage causes some, and the other leaves need not hear of them.
   */
  public static int hashForLeaf(SignedRecord alive, OwnerRecords records) {
    return hash(alive.owner().prefix(), alive.runAndContent(), records);
  }

  /** Returns one member's contribution to its range. */
  public static int hash(long prefix, long incarnation, OwnerRecords records) {
    long mixed = prefix * 31 + incarnation;
    mixed = (mixed * 31 + records.hash()) * 0x9E3779B97F4A7C15L;
    return (int) (mixed ^ mixed >>> 32);
  }
}
