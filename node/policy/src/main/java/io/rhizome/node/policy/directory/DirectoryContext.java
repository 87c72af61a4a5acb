// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.directory;

import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.routing.PolicyRouting;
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
