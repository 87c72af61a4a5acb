// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.executor.local.LocalExecutor;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.mesh.link.LinkTraffic;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.store.state.StateDirectory;
import java.nio.file.Path;

/** The parts of the node that {@link SitesFeature} uses. */
public interface SitesContext extends FeatureContext {
  NodeConfig config();

  StateDirectory state();

  NodeAdvertisement advertisement();

  Membership membership();

  MeshChannels channels();

  PeerCalls peers();

  LinkTraffic traffic();

  PolicyStore policy();

  PolicyRouting routing();

  LocalExecutor executor();

  Path stateDirectory();

  LinkProfiles links();

  PolicyEnrolledMembers enrolled();
}
