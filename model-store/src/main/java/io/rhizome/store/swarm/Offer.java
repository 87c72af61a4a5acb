// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.swarm;

import java.util.BitSet;
import java.util.List;

/**
 * A peer's answer to the {@link Holdings} of a fetching node. Nobody may change the sets.
 *
 * @param holdings the peer's own; without meaning if it has the whole file
 * @param exported the chunks that the peer has sent to other sites, if it has the whole file
 * @param others some other nodes that fetch the file
 */
public record Offer(Kind kind, Holdings holdings, BitSet exported, List<SwarmPeer> others) {
  /** The part that a peer plays in the swarm. */
  public enum Kind {
    /** The peer neither has nor fetches the file. Its other files may contain some chunks. */
    IDLE,
    /** The peer fetches the file, and serves the chunks that it has. */
    FETCHING,
    /** The peer has the whole file. */
    COMPLETE,
    /** The peer has the whole file, but serves enough nodes of other sites already. */
    BUSY
  }

  /** An answer without chunks or peers. */
  public static Offer of(Kind kind) {
    return new Offer(kind, Holdings.NONE, new BitSet(), List.of());
  }

  /** Returns this offer with further chunks, which the peer has in other files. */
  public Offer withStored(BitSet stored) {
    BitSet have = (BitSet) holdings.have().clone();
    have.or(stored);
    return new Offer(
        kind, new Holdings(have, holdings.fetching(), holdings.progress()), exported, others);
  }
}
