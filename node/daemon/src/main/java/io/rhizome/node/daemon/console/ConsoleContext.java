// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.console;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.mesh.identity.OperatorProofs;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;

/** The parts of the node that {@link ConsoleFeature} uses. */
public interface ConsoleContext extends FeatureContext {
  NodeConfig config();

  NodeAdvertisement advertisement();

  Membership membership();

  PolicyEnrolledMembers enrolled();

  PolicyStore policy();

  OperatorProofs proofs();
}
