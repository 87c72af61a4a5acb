// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.directory;

import io.rhizome.node.core.cluster.Membership;
import io.rhizome.node.core.identity.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.core.members.KnownMembers;
import io.rhizome.node.core.mesh.MeshChannels;
import io.rhizome.node.features.FeatureContext;
import io.rhizome.node.request.routing.PolicyRouting;
import io.rhizome.store.state.StateDirectory;
import java.util.concurrent.Executor;

/** The parts of the node that {@link DirectoryFeature} uses. */
public interface DirectoryContext extends FeatureContext {
  StateDirectory state();

  Executor blocking();

  Membership membership();

  KnownMembers members();

  PolicyEnrolledMembers enrolled();

  MeshChannels channels();

  PolicyRouting routing();
}
