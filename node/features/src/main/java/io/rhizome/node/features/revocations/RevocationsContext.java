// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.revocations;

import io.rhizome.node.core.cluster.Membership;
import io.rhizome.node.core.identity.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.core.identity.revocations.Revocations;
import io.rhizome.node.core.mesh.LinkProfiles;
import io.rhizome.node.core.mesh.PeerCalls;
import io.rhizome.node.features.FeatureContext;
import java.util.concurrent.Executor;

/** The parts of the node that {@link RevocationsFeature} uses. */
public interface RevocationsContext extends FeatureContext {
  Executor blocking();

  Membership membership();

  PolicyEnrolledMembers enrolled();

  PeerCalls peers();

  LinkProfiles links();

  Revocations revocations();
}
