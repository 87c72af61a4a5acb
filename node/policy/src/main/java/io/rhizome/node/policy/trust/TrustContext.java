// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.trust;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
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
