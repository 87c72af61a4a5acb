// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.mesh.link.LinkTraffic;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.node.serving.api.ServedModels;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.node.serving.ingress.Ingress;
import io.rhizome.store.state.StateDirectory;
import java.nio.file.Path;

/** The parts of the node that {@link JobsFeature} uses. */
public interface JobsContext extends FeatureContext {
  NodeConfig config();

  StateDirectory state();

  EventLoops loops();

  NodeAdvertisement advertisement();

  Membership membership();

  KnownMembers members();

  PolicyEnrolledMembers enrolled();

  MeshTls tls();

  MeshChannels channels();

  PeerCalls peers();

  LinkTraffic traffic();

  Access access();

  PolicyRouting routing();

  int workers();

  Serving serving();

  ServedModels served();

  Ingress ingress();

  Path statePath(String name);

  ModelNames names();
}
