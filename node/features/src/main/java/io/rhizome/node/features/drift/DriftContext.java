// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.drift;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.core.cluster.Membership;
import io.rhizome.node.core.identity.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.core.mesh.PeerCalls;
import io.rhizome.node.core.mesh.link.LinkTraffic;
import io.rhizome.node.features.FeatureContext;
import io.rhizome.node.request.ingress.Ingress;
import io.rhizome.node.request.routing.PolicyRouting;
import io.rhizome.node.request.serving.names.ModelNames;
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
