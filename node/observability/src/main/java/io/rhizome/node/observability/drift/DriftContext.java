// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.drift;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.mesh.link.LinkTraffic;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.node.serving.ingress.Ingress;
import io.rhizome.store.state.StateDirectory;

/** The parts of the node that {@link DriftFeature} uses. */
public interface DriftContext extends FeatureContext {
  NodeConfig config();

  StateDirectory state();

  Membership membership();

  PolicyEnrolledMembers enrolled();

  PeerCalls peers();

  LinkTraffic traffic();

  PolicyRouting routing();

  Ingress ingress();

  PeerCalls peersForSamples();

  ModelNames names();
}
