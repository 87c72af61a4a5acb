// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import io.rhizome.node.jobs.Site;
import io.rhizome.node.jobs.cluster.SitePeer.Group;
import java.util.SortedSet;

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
}
