// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.drift;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.mesh.identity.EnrolledMembers;

/**
 * Decides what a peer may do with this node's detectors. A detector mixes the requests of all
 * tenants that this node may serve, so the peer needs the rights to all of them. Thread-safe.
 */
record DriftRights(NodeId self, EnrolledMembers enrolled) {
  /** Whether a peer may see the features of a model. */
  boolean mayRead(NodeId peer, String model) {
    NodeRights rights = enrolled.rights(peer);
    return rights.allowsModel(model) && rights.coversTenants(enrolled.rights(self));
  }

  /**
   * Whether a peer may replace the reference of a model. An operator's command may come through any
   * node, but one with limited tenants or models speaks only for its own site.
   */
  boolean mayReplace(NodeId peer, String model) {
    return mayRead(peer, model)
        && (!enrolled.rights(peer).limitsRequests() || siteOf(peer).equals(siteOf(self)));
  }

  private String siteOf(NodeId node) {
    return enrolled.labels(node).getOrDefault("site", "");
  }
}
