// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.pipelines;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.base.outbound.OutboundHttp;
import io.rhizome.node.base.secret.NodeSecrets;
import io.rhizome.node.core.cluster.Membership;
import io.rhizome.node.core.cluster.NodeAdvertisement;
import io.rhizome.node.core.identity.OperatorProofs;
import io.rhizome.node.core.identity.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.core.members.KnownMembers;
import io.rhizome.node.core.mesh.PeerCalls;
import io.rhizome.node.core.mesh.link.LinkTraffic;
import io.rhizome.node.features.FeatureContext;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.request.api.ServedModels;
import io.rhizome.node.request.ingress.Ingress;
import io.rhizome.node.request.routing.PolicyRouting;
import io.rhizome.node.request.serving.Serving;
import io.rhizome.node.request.serving.names.ModelNames;
import io.rhizome.store.state.StateDirectory;
import java.nio.file.Path;
import java.util.concurrent.Executor;

/** The parts of the node that {@link PipelinesFeature} uses. */
public interface PipelinesContext extends FeatureContext {
  NodeConfig config();

  StateDirectory state();

  Executor blocking();

  NodeAdvertisement advertisement();

  Membership membership();

  KnownMembers members();

  PolicyEnrolledMembers enrolled();

  PeerCalls peers();

  OutboundHttp outbound();

  LinkTraffic traffic();

  PolicyStore policy();

  OperatorProofs proofs();

  PolicyRouting routing();

  Serving serving();

  ServedModels served();

  Ingress ingress();

  EventSink events();

  NodeSecrets secrets();

  Path statePath(String name);

  ModelNames names();
}
