// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.trust;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.core.cluster.Membership;
import io.rhizome.node.core.identity.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.core.mesh.PeerCalls;
import io.rhizome.node.features.FeatureContext;
import io.rhizome.node.policy.PolicyStore;
import java.util.concurrent.Executor;

/** The parts of the node that {@link TrustFeature} uses. */
public interface TrustContext extends FeatureContext {
  NodeConfig config();

  Executor blocking();

  Membership membership();

  PolicyEnrolledMembers enrolled();

  PeerCalls peers();

  PolicyStore policy();

  EventSink events();
}
