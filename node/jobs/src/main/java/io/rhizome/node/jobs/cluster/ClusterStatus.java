// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import io.rhizome.node.jobs.Site;
import io.rhizome.node.jobs.cluster.SitePeer.Group;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The state of this node's cluster.
 *
 * @param active whether caches may be used
 * @param segmented whether the peers consider this node failed
 * @param lead the oldest node's name
 * @param present the live nodes
 * @param counted the baseline; empty before the first activation
 */
public record ClusterStatus(
    boolean active,
    boolean segmented,
    String lead,
    SortedSet<String> present,
    SortedSet<String> counted) {
  /** Returns the summary that is reported to peers. */
  Group group() {
    return new Group(lead, present.size(), active && here() >= Site.quorum(counted.size()));
  }

  int here() {
    return (int) present.stream().filter(name -> counted.contains(name)).count();
  }

  /**
   * Leaves absent revoked nodes out of the baseline. They cannot be the other side of a partition.
   */
  ClusterStatus without(Predicate<String> revoked) {
    SortedSet<String> left = new TreeSet<>(counted);
    left.removeIf(name -> !present.contains(name) && revoked.test(name));
    return new ClusterStatus(active, segmented, lead, present, left);
  }
}
