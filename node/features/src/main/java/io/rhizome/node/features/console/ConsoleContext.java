// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.console;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.core.cluster.Membership;
import io.rhizome.node.core.cluster.NodeAdvertisement;
import io.rhizome.node.core.identity.OperatorProofs;
import io.rhizome.node.core.identity.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.features.FeatureContext;
import io.rhizome.node.policy.PolicyStore;

/** The parts of the node that {@link ConsoleFeature} uses. */
public interface ConsoleContext extends FeatureContext {
  NodeConfig config();

  NodeAdvertisement advertisement();

  Membership membership();

  PolicyEnrolledMembers enrolled();

  PolicyStore policy();

  OperatorProofs proofs();
}
