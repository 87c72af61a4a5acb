// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.pairing;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.core.cluster.Membership;
import io.rhizome.node.core.cluster.NodeAdvertisement;
import io.rhizome.node.core.identity.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.features.FeatureContext;
import io.rhizome.node.policy.PolicyStore;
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
