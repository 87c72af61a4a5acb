// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.upgrade;

import io.rhizome.gossip.NodeId;
import java.util.SortedSet;

/**
 * A node, as another one last heard of it.
 *
 * @param duties the names of what it does for the mesh, such as holding one model. Of the nodes
 *     that share a duty, one stays while the others switch
 */
public record UpgradeHost(
    NodeId id,
    String name,
    String site,
    boolean present,
    boolean voter,
    Stage stage,
    SortedSet<String> duties) {

  boolean isSwitching() {
    return stage == Stage.SWITCHING;
  }
}
