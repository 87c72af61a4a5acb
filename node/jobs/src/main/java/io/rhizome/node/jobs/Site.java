// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.util.SortedSet;

/**
 * The membership of a site's store, as this node sees it.
 *
 * @param generation the number of times this node has started its store; claims from an earlier
 *     generation are lost
 * @param present the live nodes, by the names under which they claim slices
 * @param all the baseline nodes, of which a majority must be live
 */
public record Site(long generation, SortedSet<String> present, SortedSet<String> all) {
  /** Returns the size of a majority. */
  public static int majority(int of) {
    return of / 2 + 1;
  }

  /** Returns the number of live nodes that a baseline of this size needs for writes. */
  public static int quorum(int of) {
    return of <= 2 ? 1 : majority(of);
  }
}
