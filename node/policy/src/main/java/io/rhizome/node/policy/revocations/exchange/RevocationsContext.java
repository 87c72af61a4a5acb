// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.revocations.exchange;

import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.revocations.Revocations;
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
