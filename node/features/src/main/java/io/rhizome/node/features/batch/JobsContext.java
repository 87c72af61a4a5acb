// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.batch;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.core.access.Access;
import io.rhizome.node.core.cluster.Membership;
import io.rhizome.node.core.cluster.NodeAdvertisement;
import io.rhizome.node.core.identity.MeshTls;
import io.rhizome.node.core.identity.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.core.members.KnownMembers;
import io.rhizome.node.core.mesh.MeshChannels;
import io.rhizome.node.core.mesh.PeerCalls;
import io.rhizome.node.core.mesh.link.LinkTraffic;
import io.rhizome.node.features.FeatureContext;
import io.rhizome.node.request.api.ServedModels;
import io.rhizome.node.request.ingress.Ingress;
import io.rhizome.node.request.routing.PolicyRouting;
import io.rhizome.node.request.serving.Serving;
import io.rhizome.node.request.serving.names.ModelNames;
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
