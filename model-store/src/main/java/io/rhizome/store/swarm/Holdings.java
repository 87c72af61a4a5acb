// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.swarm;

import java.util.BitSet;

/**
 * What a fetching node tells its peers about one file. Nobody may change the sets.
 *
 * @param have the positions of its verified chunks
 * @param fetching the positions of the chunks that are on their way to it
 * @param progress grows whenever bytes arrive at it
 */
public record Holdings(BitSet have, BitSet fetching, long progress) {
  /** The holdings of a node without any chunk. */
  public static final Holdings NONE = new Holdings(new BitSet(), new BitSet(), 0);
}
