// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.base.outbound.OutboundHttp;
import io.rhizome.node.base.secret.NodeSecrets;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.mesh.identity.OperatorProofs;
import io.rhizome.node.mesh.link.LinkTraffic;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.node.serving.api.ServedModels;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.node.serving.ingress.Ingress;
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
