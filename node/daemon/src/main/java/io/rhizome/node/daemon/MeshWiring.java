// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon;

import io.rhizome.node.executor.local.LocalExecutor;
import io.rhizome.node.mesh.recall.MembersFeature;
import io.rhizome.node.policy.directory.DirectoryFeature;
import io.rhizome.node.policy.sites.SitesFeature;

/** Wires the features that keep track of members, sites and leaves. */
final class MeshWiring {
  final MembersFeature members;
  final SitesFeature sites;
  final DirectoryFeature directory;

  MeshWiring(ClusterWiring cluster, PolicyWiring policy, LocalExecutor executor) {
    members =
        new MembersFeature(
            cluster.id,
            cluster.members,
            cluster.links,
            cluster.peers,
            cluster.sightingsFile,
            cluster.runtime,
            cluster.shutdown);
    sites =
        new SitesFeature(
            cluster.self,
            cluster.config,
            cluster.config.data(),
            cluster.state,
            cluster.advertisement,
            cluster.membership,
            cluster.enrolled,
            cluster.channels,
            policy.store,
            policy.routing,
            executor,
            cluster.runtime,
            cluster.shutdown);
    directory =
        new DirectoryFeature(
            policy.farEnrollments,
            policy.strangers,
            policy.leadsAndSeeds(),
            cluster.state,
            cluster.membership,
            cluster.members,
            cluster.enrolled,
            cluster.channels,
            policy.routing,
            cluster.runtime,
            cluster.shutdown,
            cluster.blocking);
    // Gossip runs before the directory, which needs it to find further addresses.
    cluster.peerAddresses.setFurther(directory::leads);
  }
}
