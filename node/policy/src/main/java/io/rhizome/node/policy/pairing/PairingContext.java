// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.pairing;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import java.util.concurrent.Executor;

/** The parts of the node that {@link PairingFeature} uses. */
public interface PairingContext extends FeatureContext {
  NodeConfig config();

  Executor blocking();

  NodeAdvertisement advertisement();

  Membership membership();

  PolicyEnrolledMembers enrolled();

  PolicyStore policy();

  EventSink events();
}
