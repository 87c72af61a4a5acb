// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import java.net.InetSocketAddress;
import java.util.Optional;

/**
 * A reachable node of the same site.
 *
 * @param name the name under which it claims slices
 * @param said its latest report; empty if it was not polled yet or has jobs disabled
 */
public record SitePeer(String name, Optional<Part> said) {
  /**
   * A node's report about its store.
   *
   * @param store the unresolved discovery address
   * @param revision grows with each change of its store's baseline; 0 without a store
   * @param summary the digest of its summary in the phases FROZEN and CLOSED; empty if it has none
   * @param group the cluster that it belongs to, if any
   */
  public record Part(
      InetSocketAddress store,
      StorePhase phase,
      long revision,
      String summary,
      Optional<Group> group) {}

  /**
   * An Ignite cluster, as one member sees it.
   *
   * @param lead the name of the oldest node
   * @param nodes the number of live nodes
   * @param writes whether enough baseline nodes are live for writes
   */
  public record Group(String lead, int nodes, boolean writes) {
    /** Returns whether this cluster survives a merge with the other. */
    boolean survivesMergeWith(Group other) {
      if (writes != other.writes) {
        return writes;
      }
      return nodes == other.nodes ? lead.compareTo(other.lead) < 0 : nodes > other.nodes;
    }
  }
}
